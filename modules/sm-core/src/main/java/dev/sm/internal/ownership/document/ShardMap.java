package dev.sm.internal.ownership.document;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToIntBiFunction;

import org.jspecify.annotations.Nullable;

/**
 * An immutable map from shard ids to the entries of a document, ordered by
 * {@linkplain ShardChunks#position position}. A modified copy shares its unchanged parts
 * with the original. So even with many thousands of shards, an update or a comparison
 * takes time only in proportion to what has changed.
 */
public final class ShardMap<V> extends AbstractMap<String, V> {

	private final ToIntBiFunction<String, V> sizes;

	private final ShardTree<V> tree;

	private ShardMap(ToIntBiFunction<String, V> sizes, ShardTree<V> tree) {
		this.sizes = sizes;
		this.tree = tree;
	}

	/**
	 * Creates an empty map that knows the size of its entries.
	 * @param sizes returns the size of an entry in a document, in bytes
	 */
	public static <V> ShardMap<V> empty(ToIntBiFunction<String, V> sizes) {
		return new ShardMap<>(sizes, ShardTree.of(List.of()));
	}

	public ShardMap<V> with(String shard, V value) {
		return with(this.tree.with(line(shard, value), 0));
	}

	public ShardMap<V> without(String shard) {
		return with(this.tree.without(shard, ShardChunks.position(shard), 0));
	}

	/**
	 * Returns a map in which a shard has this value, or no entry if it is {@code null}.
	 */
	public ShardMap<V> set(String shard, @Nullable V value) {
		return (value != null) ? with(shard, value) : without(shard);
	}

	/**
	 * Returns a map that also has all entries of another one. If both have a shard,
	 * either value may be kept.
	 */
	public ShardMap<V> withAll(Map<String, V> other) {
		if (other instanceof ShardMap<V> map) {
			return with(ShardTree.join(this.tree, map.tree, 0));
		}
		List<ShardTree.Line<V>> lines = new ArrayList<>(other.size());
		other.forEach((shard, value) -> lines.add(line(shard, value)));
		return with(ShardTree.join(ShardTree.of(lines), this.tree, 0));
	}

	private ShardTree.Line<V> line(String shard, V value) {
		return new ShardTree.Line<>(shard, ShardChunks.position(shard), value, this.sizes.applyAsInt(shard, value));
	}

	private ShardMap<V> with(ShardTree<V> tree) {
		return (tree != this.tree) ? new ShardMap<>(this.sizes, tree) : this;
	}

	/**
	 * Finds the differences from an earlier map.
	 * @param difference receives each shard that has another value, or is in one map only
	 */
	public void differences(ShardMap<V> before, Difference<V> difference) {
		ShardTree.differences(before.tree, this.tree, 0, difference);
	}

	/**
	 * Returns an equal map that reuses the equal parts of another one, so that later
	 * comparisons of the two can skip these parts.
	 */
	public ShardMap<V> sharing(ShardMap<V> other) {
		return with(ShardTree.share(this.tree, other.tree));
	}

	/**
	 * Returns the number and size of the entries whose positions start with these bits.
	 */
	ShardChunks.Extent extent(String bits) {
		ShardTree<V> part = ShardTree.part(this.tree, bits);
		return new ShardChunks.Extent(part.shards, (int) Math.min(part.bytes, Integer.MAX_VALUE));
	}

	/** Returns the entries of the shards whose positions start with these bits. */
	List<Map.Entry<String, V>> part(String bits) {
		return ShardTree.part(this.tree, bits)
			.lines()
			.stream()
			.map((line) -> Map.entry(line.shard(), line.value()))
			.toList();
	}

	/** The size of all entries in a document. */
	public int bytes() {
		return extent("").bytes();
	}

	@Override
	public @Nullable V get(@Nullable Object key) {
		return (key instanceof String shard) ? this.tree.get(shard, ShardChunks.position(shard), 0) : null;
	}

	@Override
	public boolean containsKey(@Nullable Object key) {
		return get(key) != null;
	}

	@Override
	public int size() {
		return this.tree.shards;
	}

	@Override
	public void forEach(BiConsumer<? super String, ? super V> action) {
		this.tree.each((line) -> action.accept(line.shard(), line.value()));
	}

	@Override
	public Set<Map.Entry<String, V>> entrySet() {
		return new AbstractSet<>() {

			@Override
			public Iterator<Map.Entry<String, V>> iterator() {
				return part("").iterator();
			}

			@Override
			public int size() {
				return ShardMap.this.size();
			}

		};
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return (other instanceof ShardMap<?> map) ? ShardTree.same(this.tree, map.tree) : super.equals(other);
	}

	@Override
	public int hashCode() {
		return super.hashCode();
	}

	/** Listener for differences between two maps. */
	@FunctionalInterface
	public interface Difference<V> {

		/**
		 * Called for each difference.
		 * @param before the earlier value, or {@code null}
		 * @param after the later value, or {@code null}
		 */
		void found(String shard, @Nullable V before, @Nullable V after);

	}

}

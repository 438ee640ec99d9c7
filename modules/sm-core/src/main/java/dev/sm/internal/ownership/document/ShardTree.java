package dev.sm.internal.ownership.document;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * The immutable binary trie behind a {@link ShardMap}. A branch at depth <em>n</em>
 * divides its shards by bit <em>n</em> of their {@linkplain ShardChunks#position
 * positions}, counted from the highest. Trees with the same entries have the same shape,
 * so they can be compared branch by branch.
 */
abstract sealed class ShardTree<V> {

	/** The maximum number of shards in one leaf. */
	private static final int MAX_LEAF_SHARDS = 16;

	final int shards;

	/** The size of all entries. */
	final long bytes;

	private ShardTree(int shards, long bytes) {
		this.shards = shards;
		this.bytes = bytes;
	}

	/** Creates a tree from entries, of which no two may have the same shard. */
	static <V> ShardTree<V> of(List<Line<V>> lines) {
		List<Line<V>> ordered = new ArrayList<>(lines);
		ordered.sort(Line::order);
		return split(ordered, 0);
	}

	private static <V> ShardTree<V> leaf(List<Line<V>> lines) {
		long bytes = 0;
		for (Line<V> line : lines) {
			bytes += line.bytes;
		}
		return new Leaf<>(lines, bytes);
	}

	private static <V> ShardTree<V> split(List<Line<V>> lines, int depth) {
		if (lines.size() <= MAX_LEAF_SHARDS || depth == ShardChunks.MAX_BITS) {
			return leaf(List.copyOf(lines));
		}
		int zeros = 0;
		while (zeros < lines.size() && !isOne(lines.get(zeros).position, depth)) {
			zeros++;
		}
		return new Branch<>(split(lines.subList(0, zeros), depth + 1),
				split(lines.subList(zeros, lines.size()), depth + 1));
	}

	abstract @Nullable V get(String shard, int position, int depth);

	abstract ShardTree<V> with(Line<V> line, int depth);

	abstract ShardTree<V> without(String shard, int position, int depth);

	abstract void each(Consumer<Line<V>> action);

	abstract List<Line<V>> lines();

	private static boolean isOne(int position, int depth) {
		return (position >>> (ShardChunks.MAX_BITS - 1 - depth) & 1) == 1;
	}

	/** Joins two trees. If both have a shard, either entry may be kept. */
	static <V> ShardTree<V> join(ShardTree<V> one, ShardTree<V> other, int depth) {
		if (one.shards == 0 || other.shards == 0) {
			return (one.shards == 0) ? other : one;
		}
		if (one instanceof Branch<V> left && other instanceof Branch<V> right) {
			return new Branch<>(join(left.zero, right.zero, depth + 1), join(left.one, right.one, depth + 1));
		}
		boolean large = one instanceof Branch;
		ShardTree<V> all = large ? one : other;
		for (Line<V> line : (large ? other : one).lines()) {
			all = all.with(line, depth);
		}
		return all;
	}

	/** Finds the differences between two subtrees that cover the same positions. */
	static <V> void differences(ShardTree<V> before, ShardTree<V> after, int depth, ShardMap.Difference<V> difference) {
		if (before == after) {
			return;
		}
		if (before instanceof Branch<V> left && after instanceof Branch<V> right) {
			differences(left.zero, right.zero, depth + 1, difference);
			differences(left.one, right.one, depth + 1, difference);
			return;
		}
		after.each((line) -> {
			V earlier = before.get(line.shard, line.position, depth);
			if (!line.value.equals(earlier)) {
				difference.found(line.shard, earlier, line.value);
			}
		});
		before.each((line) -> {
			if (after.get(line.shard, line.position, depth) == null) {
				difference.found(line.shard, line.value, null);
			}
		});
	}

	/**
	 * Returns a tree that equals {@code tree}, and reuses the equal subtrees of {@code
	 * other}.
	 */
	static <V> ShardTree<V> share(ShardTree<V> tree, ShardTree<V> other) {
		if (tree instanceof Branch<V> mine && other instanceof Branch<V> its && mine != its) {
			ShardTree<V> zero = share(mine.zero, its.zero);
			ShardTree<V> one = share(mine.one, its.one);
			return (zero == its.zero && one == its.one) ? its : mine.next(zero, one);
		}
		return same(tree, other) ? other : tree;
	}

	static boolean same(ShardTree<?> one, ShardTree<?> other) {
		if (one == other) {
			return true;
		}
		if (one instanceof Branch<?> left && other instanceof Branch<?> right) {
			return same(left.zero, right.zero) && same(left.one, right.one);
		}
		return one.shards == other.shards && one.lines().equals(other.lines());
	}

	/**
	 * Returns the part with the shards whose positions start with these bits.
	 * @param bits the bits, such as {@code 011}
	 */
	static <V> ShardTree<V> part(ShardTree<V> root, String bits) {
		ShardTree<V> tree = root;
		for (int depth = 0; depth < bits.length(); depth++) {
			if (!(tree instanceof Branch<V> branch)) {
				int start = Integer.parseInt(bits, 2);
				int others = ShardChunks.MAX_BITS - bits.length();
				return leaf(tree.lines().stream().filter((line) -> line.position >>> others == start).toList());
			}
			tree = (bits.charAt(depth) == '0') ? branch.zero : branch.one;
		}
		return tree;
	}

	/** Entry of one shard, with its position and its size. */
	record Line<V>(String shard, int position, V value, int bytes) {

		private int order(Line<V> other) {
			return (this.position != other.position) ? Integer.compare(this.position, other.position)
					: this.shard.compareTo(other.shard);
		}

	}

	/** Tree with few shards, in order. */
	private static final class Leaf<V> extends ShardTree<V> {

		private final List<Line<V>> lines;

		/**
		 * The positions of the lines, so that a search reads only the line that it finds.
		 */
		private final int[] positions;

		private Leaf(List<Line<V>> lines, long bytes) {
			super(lines.size(), bytes);
			this.lines = lines;
			this.positions = new int[lines.size()];
			for (int i = 0; i < this.positions.length; i++) {
				this.positions[i] = lines.get(i).position;
			}
		}

		private int index(String shard, int position) {
			for (int i = 0; i < this.positions.length; i++) {
				if (this.positions[i] == position && this.lines.get(i).shard.equals(shard)) {
					return i;
				}
			}
			return -1;
		}

		@Override
		@Nullable V get(String shard, int position, int depth) {
			int index = index(shard, position);
			return (index >= 0) ? this.lines.get(index).value : null;
		}

		@Override
		ShardTree<V> with(Line<V> line, int depth) {
			int index = index(line.shard, line.position);
			if (index >= 0 && this.lines.get(index).equals(line)) {
				return this;
			}
			List<Line<V>> lines = new ArrayList<>(this.lines.size() + 1);
			lines.addAll(this.lines);
			if (index >= 0) {
				Line<V> before = lines.set(index, line);
				return new Leaf<>(lines, this.bytes + line.bytes - before.bytes);
			}
			index = lines.size();
			while (index > 0 && lines.get(index - 1).order(line) > 0) {
				index--;
			}
			lines.add(index, line);
			return split(lines, depth);
		}

		@Override
		ShardTree<V> without(String shard, int position, int depth) {
			int index = index(shard, position);
			if (index < 0) {
				return this;
			}
			List<Line<V>> lines = new ArrayList<>(this.lines);
			lines.remove(index);
			return leaf(lines);
		}

		@Override
		void each(Consumer<Line<V>> action) {
			this.lines.forEach(action);
		}

		@Override
		List<Line<V>> lines() {
			return this.lines;
		}

	}

	/** Tree with many shards, which the next bit of their positions divides. */
	private static final class Branch<V> extends ShardTree<V> {

		private final ShardTree<V> zero;

		private final ShardTree<V> one;

		private Branch(ShardTree<V> zero, ShardTree<V> one) {
			super(zero.shards + one.shards, zero.bytes + one.bytes);
			this.zero = zero;
			this.one = one;
		}

		@Override
		@Nullable V get(String shard, int position, int depth) {
			return (isOne(position, depth) ? this.one : this.zero).get(shard, position, depth + 1);
		}

		@Override
		ShardTree<V> with(Line<V> line, int depth) {
			return isOne(line.position, depth) ? next(this.zero, this.one.with(line, depth + 1))
					: next(this.zero.with(line, depth + 1), this.one);
		}

		@Override
		ShardTree<V> without(String shard, int position, int depth) {
			ShardTree<V> next = isOne(position, depth) ? next(this.zero, this.one.without(shard, position, depth + 1))
					: next(this.zero.without(shard, position, depth + 1), this.one);
			return (next.shards > MAX_LEAF_SHARDS) ? next : leaf(next.lines());
		}

		private ShardTree<V> next(ShardTree<V> zero, ShardTree<V> one) {
			return (zero == this.zero && one == this.one) ? this : new Branch<>(zero, one);
		}

		@Override
		void each(Consumer<Line<V>> action) {
			this.zero.each(action);
			this.one.each(action);
		}

		@Override
		List<Line<V>> lines() {
			List<Line<V>> lines = new ArrayList<>(this.shards);
			each(lines::add);
			return lines;
		}

	}

}

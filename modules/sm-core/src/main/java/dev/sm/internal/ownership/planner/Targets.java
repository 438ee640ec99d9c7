package dev.sm.internal.ownership.planner;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

/**
 * The targets of a plan, as an immutable map from shard ids to participant ids, ordered
 * by shard id. It is backed by the planner's arrays. If it is passed as the owners of the
 * next request, with the same list of shards, the planner need not sort or look up any
 * shard.
 */
public final class Targets extends AbstractMap<String, String> {

	private final ShardLayout layout;

	private final String[] names;

	private final int[] target;

	Targets(ShardLayout layout, String[] names, int[] target) {
		this.layout = layout;
		this.names = names;
		this.target = target;
	}

	ShardLayout layout() {
		return this.layout;
	}

	/**
	 * Returns these targets as the owners for a model, with its numbers for participants.
	 */
	int[] owners(Model model) {
		int[] renumbered = Arrays.stream(this.names).mapToInt(model::participant).toArray();
		int[] owners = new int[this.target.length];
		for (int s = 0; s < owners.length; s++) {
			owners[s] = (this.target[s] >= 0) ? renumbered[this.target[s]] : Model.NONE;
		}
		return owners;
	}

	/**
	 * Returns these targets, with the values of another map for some shards.
	 * @param others the other map; shards that it lacks are removed
	 */
	public Targets except(Collection<String> shards, Map<String, String> others) {
		int[] changed = this.target.clone();
		List<String> all = new ArrayList<>(Arrays.asList(this.names));
		Map<String, Integer> numbers = new HashMap<>();
		for (int p = 0; p < this.names.length; p++) {
			numbers.put(this.names[p], p);
		}
		for (String id : shards) {
			int shard = Arrays.binarySearch(this.layout.ids, id);
			String other = others.get(id);
			if (shard >= 0) {
				changed[shard] = (other != null) ? numbers.computeIfAbsent(other, (name) -> {
					all.add(name);
					return all.size() - 1;
				}) : Model.NONE;
			}
		}
		return new Targets(this.layout, all.toArray(new String[0]), changed);
	}

	@Override
	public int size() {
		return (int) Arrays.stream(this.target).filter((participant) -> participant >= 0).count();
	}

	@Override
	public boolean containsKey(Object key) {
		return get(key) != null;
	}

	@Override
	public @Nullable String get(Object key) {
		if (!(key instanceof String id)) {
			return null;
		}
		int shard = Arrays.binarySearch(this.layout.ids, id);
		return (shard >= 0 && this.target[shard] >= 0) ? owner(shard) : null;
	}

	private String owner(int shard) {
		return this.names[this.target[shard]];
	}

	@Override
	public Set<Map.Entry<String, String>> entrySet() {
		return new AbstractSet<>() {

			@Override
			public int size() {
				return Targets.this.size();
			}

			@Override
			public Iterator<Map.Entry<String, String>> iterator() {
				return IntStream.range(0, Targets.this.target.length)
					.filter((shard) -> Targets.this.target[shard] >= 0)
					.mapToObj((shard) -> Map.entry(Targets.this.layout.ids[shard], owner(shard)))
					.iterator();
			}

		};
	}

}

package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Properties of a shard list that do not depend on participants: order, groups and
 * requirements. A plan's targets keep the layout, so the next plan for the same list
 * needs no sorting. Immutable.
 */
final class ShardLayout {

	private final List<ShardSpec> source;

	/** The shards, ordered by id, each once. */
	final ShardSpec[] shards;

	/** The id of each shard. */
	final String[] ids;

	/** The weight of each shard. */
	final double[] weights;

	/** The number of each shard's group. */
	final int[] group;

	/**
	 * Whether all shards of a group have the same weight, so that counts are balanced.
	 */
	final boolean[] counted;

	/** The shards that are pinned. */
	final int[] pinned;

	/** The shards that are not pinned, by their requirements. */
	final List<Kind> kinds;

	private ShardLayout(List<ShardSpec> source) {
		this.source = source;
		this.shards = distinctById(source.toArray(new ShardSpec[0]), ShardSpec::id);
		this.ids = Arrays.stream(this.shards).map(ShardSpec::id).toArray(String[]::new);
		this.weights = Arrays.stream(this.shards).mapToDouble(ShardSpec::weight).toArray();
		this.group = new int[this.shards.length];
		this.counted = numberGroups(this.shards, this.group);
		this.pinned = IntStream.range(0, this.shards.length).filter((s) -> this.shards[s].pin() != null).toArray();
		this.kinds = kinds(this.shards, this.group);
	}

	/**
	 * Returns the layout of a request's shards.
	 * @return the layout of the last plan if the list is the same, else a new one
	 */
	@SuppressWarnings("ReferenceEquality")
	static ShardLayout of(PlanRequest request) {
		if (request.owners() instanceof Targets targets && targets.layout().source == request.shards()) {
			return targets.layout();
		}
		return new ShardLayout(request.shards());
	}

	/** Whether the shards of each group have the same weight. */
	boolean isUniform() {
		return IntStream.range(0, this.counted.length).allMatch((number) -> this.counted[number]);
	}

	/**
	 * Sorts an array by id, overwriting it, and returns one item for each id. Among items
	 * with the same id, the text decides, so that the result does not depend on their
	 * order.
	 */
	static <T> T[] distinctById(T[] items, Function<T, String> id) {
		Arrays.sort(items, Comparator.comparing(id).thenComparing(Object::toString));
		int count = 0;
		for (T item : items) {
			if (count == 0 || !id.apply(items[count - 1]).equals(id.apply(item))) {
				items[count++] = item;
			}
		}
		return Arrays.copyOf(items, count);
	}

	/**
	 * Writes the number of each shard's group into {@code group}, and returns for each
	 * group whether all its shards have the same weight.
	 */
	private static boolean[] numberGroups(ShardSpec[] shards, int[] group) {
		Map<String, Integer> numbers = new LinkedHashMap<>();
		double[] weight = new double[shards.length];
		boolean[] counted = new boolean[shards.length];
		for (int s = 0; s < shards.length; s++) {
			Integer known = numbers.putIfAbsent(shards[s].group(), numbers.size());
			int number = (known != null) ? known : numbers.size() - 1;
			group[s] = number;
			if (known == null) {
				weight[number] = shards[s].weight();
				counted[number] = true;
			}
			counted[number] &= (weight[number] == shards[s].weight());
		}
		return Arrays.copyOf(counted, numbers.size());
	}

	private static List<Kind> kinds(ShardSpec[] shards, int[] group) {
		Map<Requirement, IntStream.Builder> members = new LinkedHashMap<>();
		Requirement required = null;
		IntStream.@Nullable Builder last = null;
		for (int s = 0; s < shards.length; s++) {
			if (shards[s].pin() == null) {
				if (required == null || last == null || required.group != group[s]
						|| !required.tags.equals(shards[s].tags())) {
					required = new Requirement(group[s], shards[s].tags());
					last = members.computeIfAbsent(required, (any) -> IntStream.builder());
				}
				last.add(s);
			}
		}
		List<Kind> kinds = new ArrayList<>();
		members.forEach((key, found) -> kinds.add(new Kind(key.group, key.tags, found.build().toArray())));
		return kinds;
	}

	/**
	 * Shards of one group with the same requirements.
	 *
	 * @param tags the tags that a participant must have
	 */
	record Kind(int group, Set<String> tags, int[] shards) {

	}

	/** Group and required tags of a shard. */
	private record Requirement(int group, Set<String> tags) {

	}

}

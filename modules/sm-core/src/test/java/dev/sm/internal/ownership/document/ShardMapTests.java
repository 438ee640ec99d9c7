package dev.sm.internal.ownership.document;

import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class ShardMapTests {

	private static final ShardMap<Integer> EMPTY = ShardMap.empty((shard, value) -> shard.length() + value);

	@ParameterizedTest
	@ValueSource(ints = { 3, 40, 5000 })
	void itSaysWhatAnOrdinaryMapSays(int shards) {
		Random random = new Random(shards);
		Map<String, Integer> expected = new TreeMap<>();
		ShardMap<Integer> map = EMPTY;
		for (int i = 0; i < 4 * shards; i++) {
			String shard = "s" + random.nextInt(shards);
			Integer value = random.nextBoolean() ? random.nextInt(100) : null;
			map = map.set(shard, value);
			expected.compute(shard, (id, before) -> value);
			assertThat(map.get(shard)).isEqualTo(value);
			assertThat(map).hasSize(expected.size());
		}
		assertThat(map).isEqualTo(expected).isEqualTo(EMPTY.withAll(expected));
		assertThat(new TreeMap<>(map)).isEqualTo(expected);
		assertThat(map.bytes()).isEqualTo(
				expected.entrySet().stream().mapToInt((entry) -> entry.getKey().length() + entry.getValue()).sum());
	}

	@Test
	void differencesAreFoundWhereverTheyAre() {
		Random random = new Random(7);
		ShardMap<Integer> before = numbers(0, 1000);
		for (int round = 0; round < 50; round++) {
			ShardMap<Integer> after = before;
			Map<String, Integer> changed = new TreeMap<>();
			for (int i = random.nextInt(200); i > 0; i--) {
				String shard = "" + random.nextInt(1500);
				Integer value = random.nextBoolean() ? -1 - round : null;
				after = after.set(shard, value);
				changed.put(shard, (value != null) ? value : 0);
			}
			ShardMap<Integer> earlier = before;
			changed.keySet().removeIf((shard) -> !earlier.containsKey(shard) && changed.get(shard) == 0);
			Map<String, Integer> found = new TreeMap<>();
			after.differences(before, (shard, was, is) -> {
				assertThat(was).isEqualTo(earlier.get(shard));
				found.put(shard, (is != null) ? is : 0);
			});
			assertThat(found).isEqualTo(changed);
			before = after;
		}
	}

	@Test
	void partsAreJoinedAgain() {
		ShardMap<Integer> map = numbers(0, 3000);
		ShardMap<Integer> joined = EMPTY;
		for (String bits : new String[] { "11", "00", "010", "011", "10" }) {
			ShardMap<Integer> part = EMPTY;
			for (Map.Entry<String, Integer> entry : map.part(bits)) {
				part = part.with(entry.getKey(), entry.getValue());
			}
			assertThat(part).hasSizeBetween(300, 900).hasSize(map.extent(bits).shards());
			joined = joined.withAll(part);
		}
		assertThat(joined).isEqualTo(map);
		joined.differences(map, (shard, was, is) -> assertThat(shard).as("no difference").isNull());
	}

	@Test
	void whatIsEqualIsSharedWithAnotherMap() {
		ShardMap<Integer> one = numbers(0, 1000);
		ShardMap<Integer> other = numbers(0, 1000).with("7", -7);
		assertThat(one.sharing(other)).isEqualTo(one).isNotEqualTo(other);
		assertThat(one.with("7", -7).sharing(other)).isEqualTo(other);
		assertThat(EMPTY.sharing(other)).isEmpty();
	}

	@Test
	void positionsOfFewShardsAreThoseOfMany() {
		ShardMap<Integer> few = numbers(0, 10);
		int total = few.extent("0").shards() + few.extent("10").shards() + few.extent("11").shards();
		assertThat(total).isEqualTo(10);
		assertThat(few.part("0")).allMatch((entry) -> ShardChunks.position(entry.getKey()) < 1 << 23);
	}

	private static ShardMap<Integer> numbers(int from, int to) {
		ShardMap<Integer> map = EMPTY;
		for (int i = from; i < to; i++) {
			map = map.with("" + i, i);
		}
		return map;
	}

}

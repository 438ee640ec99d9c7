package dev.sm.internal.ownership.document;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class ShardChunksTests {

	@Test
	void chunksAreSplitAndHaveEveryShardOnce() {
		ShardMap<Integer> shards = shards(2000);
		ShardChunks chunks = new ShardChunks(4000, Set.of(), shards::extent);
		assertThat(ShardChunks.cover(new HashSet<>(chunks.names()))).isTrue();
		assertThat(chunks.names()).hasSizeBetween(26, 60).isEqualTo(chunks.changed());
		assertThat(chunks.names()).map((name) -> shards.part(ShardChunks.bits(name)).size())
			.allMatch((size) -> size <= 80)
			.satisfies((sizes) -> assertThat(sizes.stream().mapToInt(Integer::intValue).sum()).isEqualTo(2000));
		assertThat(chunks.bytes()).isEqualTo(2000 * 50);
	}

	@Test
	void onlyWhatIsTouchedCounts() {
		AtomicReference<ShardMap<Integer>> shards = new AtomicReference<>(shards(2000));
		ShardChunks made = new ShardChunks(4000, Set.of(), shards.get()::extent);
		ShardChunks chunks = new ShardChunks(4000, made.names(), (bits) -> shards.get().extent(bits));
		assertThat(chunks.bytes()).isZero();
		int more = chunks.extraBytesFor("s7");
		assertThat(more).isBetween(1000, 4000);
		shards.set(shards.get().without("s7"));
		chunks.change("s7");
		assertThat(chunks.puts()).isEqualTo(1);
		assertThat(chunks.bytes()).isEqualTo(more - 50);
		assertThat(chunks.extraBytesFor("s7")).isZero();
		assertThat(chunks.changed()).hasSize(1);
	}

	@Test
	void shardsThatAreTooLargeForOneChunkAreAloneInIt() {
		AtomicReference<ShardMap<Integer>> shards = new AtomicReference<>(shards(2));
		ShardChunks chunks = new ShardChunks(10, Set.of(), (bits) -> shards.get().extent(bits));
		assertThat(chunks.puts()).isEqualTo(2);
		shards.set(shards.get().without("s1"));
		chunks.change("s1");
		assertThat(chunks.puts()).isEqualTo(1);
	}

	private static ShardMap<Integer> shards(int count) {
		ShardMap<Integer> shards = ShardMap.empty((shard, size) -> size);
		for (int i = 0; i < count; i++) {
			shards = shards.with("s" + i, 50);
		}
		return shards;
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "b0", "b0 b10", "b0 b1 b11", "b0 b1 x", "b0 b2", "b b0",
			"b0 b10000000000000000000000000", "c0 c1" })
	void namesThatAreNotAllChunksOfADocumentAreRefused(String names) {
		assertThat(ShardChunks.cover(new HashSet<>(List.of(names.split(" "))))).isFalse();
	}

	@Test
	void headIsReadAsItWasWritten() {
		SortedMap<String, String> hashes = new TreeMap<>();
		hashes.put("b0", ChunkHead.hash(ChunkHead.chunk(List.of("O\ta\t5"))));
		hashes.put("b1", "");
		ChunkHead head = ChunkHead.of("v1\ts7\t12", hashes);
		assertThat(ChunkHead.read(head.encode())).isEqualTo(head);
		assertThat(head.document(List.of(ChunkHead.chunk(List.of("O\ta\t5", "O\tb\t6")))))
			.isEqualTo("v1\ts7\t12\nO\ta\t5\nO\tb\t6");
	}

	@ParameterizedTest
	@ValueSource(strings = { "v2\ts7", "v2\ts7\n", "v2\ts7\nb0\tx", "v1\ts7\nb0\tx\nb1\tx", "v2\ts7\nb0\tx\nb1\tx\n" })
	void damagedHeadIsRefused(String text) {
		assertThatExceptionOfType(CorruptDocumentException.class).isThrownBy(() -> ChunkHead.read(text));
	}

}

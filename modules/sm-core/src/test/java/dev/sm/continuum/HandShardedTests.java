package dev.sm.continuum;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/**
 * Keys that an application, or Jedis, has distributed itself are found where they are.
 */
class HandShardedTests {

	/**
	 * What {@code redis.clients.jedis.util.Sharded} of Jedis 3.10.0 said of 100,000 keys:
	 * the first 60, and the hash code of all, as digits in a row.
	 */
	@ParameterizedTest
	@CsvSource(textBlock = """
			,    '',      021212201020111202210111100220201111201120211200122212211112, 5bc0024
			md5, '',      011110221020222102110021221220220222112120111112122021222222, 44c88b04
			,    cache%s*, 222220111220210112101210121120110112102222101111211111210011, cdee830e
			""")
	void shardedJedis(String hash, String label, String first, String all) {
		ContinuumSpec spec = ContinuumSpec.of("sharded-jedis");
		for (int i = 0; i < 3; i++) {
			spec = spec.with(label.isEmpty() ? "n" + i : label.formatted(i), i + 1);
		}
		Continuum continuum = Continuum.of((hash != null) ? spec.hash(hash) : spec);
		StringBuilder placed = new StringBuilder();
		for (int i = 0; i < 100_000; i++) {
			placed.append(continuum.nodeFor("key:" + i + "{ü}").replaceAll("\\D", ""));
		}
		assertThat(placed).startsWith(first);
		assertThat(Integer.toHexString(placed.toString().hashCode())).isEqualTo(all);
		assertThat(continuum.shares().values().stream().mapToDouble(Double::doubleValue).sum()).isCloseTo(1,
				within(1e-9));
		assertThat(ContinuumDiff.between(continuum, continuum).share()).isZero();
	}

	@Test
	void modulo() {
		ContinuumSpec spec = ContinuumSpec.of("modulo").with("n0", 1).with("n1", 1).with("n2", 1);
		Continuum three = Continuum.of(spec);
		Continuum absolute = Continuum.of(spec.hash("java_abs"));
		Continuum checksum = Continuum.of(spec.hash("crc32a"));
		for (int i = 0; i < 10_000; i++) {
			String key = "cart:{eu}:" + i;
			assertThat(three.nodeFor(key)).isEqualTo("n" + Math.floorMod(key.hashCode(), 3));
			assertThat(absolute.nodeFor(key)).isEqualTo("n" + Math.abs(key.hashCode()) % 3);
			CRC32 crc = new CRC32();
			crc.update(key.getBytes(StandardCharsets.UTF_8));
			assertThat(checksum.nodeFor(key)).isEqualTo("n" + crc.getValue() % 3);
		}
		assertThat(ContinuumDiff.between(three, three).share()).isZero();
		assertThat(ContinuumDiff.between(three, Continuum.of(spec.with("n3", 1))).share()).isCloseTo(0.75,
				within(1e-9));
	}

}

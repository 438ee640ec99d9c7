package dev.sm.continuum;

import dev.sm.testkit.ContinuumAlgorithmContractTests;
import org.junit.jupiter.api.Nested;

/**
 * The contract of continua, for the algorithms that there are.
 */
class BuiltInAlgorithmContractTests {

	private static ContinuumAlgorithm builtIn(String name) {
		return BuiltInAlgorithm.ALL.stream().filter((each) -> each.name().equals(name)).findFirst().orElseThrow();
	}

	private static ContinuumSpec three(String algorithm) {
		return ContinuumSpec.of(algorithm).with("a", 100).with("b", 100).with("c", 100);
	}

	@Nested
	class Weighted extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("weighted");
		}

		@Override
		protected ContinuumSpec spec() {
			return ContinuumSpec.of("weighted").with("a", 100).with("b", 250).with("c", 0).with("d", 70);
		}

	}

	@Nested
	class Jump extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("jump");
		}

		@Override
		protected ContinuumSpec spec() {
			return three("jump");
		}

	}

	@Nested
	class Libketama extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("libketama");
		}

		@Override
		protected ContinuumSpec spec() {
			return ContinuumSpec.of("libketama").with("10.0.0.1:11211", 100).with("b", 200).with("c", 50);
		}

	}

	@Nested
	class Twemproxy extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("twemproxy-ketama");
		}

		@Override
		protected ContinuumSpec spec() {
			return three("twemproxy-ketama").hash("md5");
		}

	}

	@Nested
	class DynamicSharding extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("dynamic-sharding");
		}

		@Override
		protected ContinuumSpec spec() {
			return three("dynamic-sharding");
		}

	}

	@Nested
	class RedisCluster extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("redis-cluster");
		}

		@Override
		protected ContinuumSpec spec() {
			return three("redis-cluster");
		}

	}

	@Nested
	class Modulo extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("modulo");
		}

		@Override
		protected ContinuumSpec spec() {
			return ContinuumSpec.of("modulo").with("a", 1).with("b", 2).with("c", 0).with("d", 1);
		}

	}

	@Nested
	class ShardedJedis extends ContinuumAlgorithmContractTests {

		@Override
		protected ContinuumAlgorithm algorithm() {
			return builtIn("sharded-jedis");
		}

		@Override
		protected ContinuumSpec spec() {
			return ContinuumSpec.of("sharded-jedis").with("a", 1).with("b", 2).with("c", 1);
		}

	}

}

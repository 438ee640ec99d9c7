package dev.sm.continuum;

import java.util.List;
import java.util.function.Function;

/** An algorithm that comes with sm. */
final class BuiltInAlgorithm implements ContinuumAlgorithm {

	/** A lambda, unlike a method reference, loads its classes only when it is used. */
	static final List<BuiltInAlgorithm> ALL = List.of(
			new BuiltInAlgorithm(WeightedAlgorithm.NAME, false, WeightedAlgorithm::create),
			new BuiltInAlgorithm("jump", true, (spec) -> new JumpContinuum(spec)),
			new BuiltInAlgorithm("static", true, StaticAlgorithm::create),
			new BuiltInAlgorithm("redis-cluster", true, RedisClusterAlgorithm::create),
			new BuiltInAlgorithm("modulo", true, ModuloAlgorithm::create),
			new BuiltInAlgorithm("sharded-jedis", true, ShardedJedisAlgorithm::create),
			new BuiltInAlgorithm("dynamic-sharding", false, DynamicShardingAlgorithm::create),
			new BuiltInAlgorithm("libketama", false, (spec) -> KetamaAlgorithm.LIBKETAMA.create(spec)),
			new BuiltInAlgorithm("sharded-kv", false, (spec) -> KetamaAlgorithm.SHARDED_KV.create(spec)),
			new BuiltInAlgorithm("libmemcached-ketama", false, (spec) -> KetamaAlgorithm.LIBMEMCACHED.create(spec)),
			new BuiltInAlgorithm("spymemcached-ketama", false, (spec) -> KetamaAlgorithm.SPYMEMCACHED.create(spec)),
			new BuiltInAlgorithm("twemproxy-ketama", false, (spec) -> KetamaAlgorithm.TWEMPROXY.create(spec)));

	private final String name;

	private final boolean ordered;

	private final Function<ContinuumSpec, Continuum> factory;

	BuiltInAlgorithm(String name, boolean ordered, Function<ContinuumSpec, Continuum> factory) {
		this.name = name;
		this.ordered = ordered;
		this.factory = factory;
	}

	@Override
	public String name() {
		return this.name;
	}

	@Override
	public boolean ordered() {
		return this.ordered;
	}

	@Override
	public Continuum create(ContinuumSpec spec) {
		return this.factory.apply(spec);
	}

}

package dev.sm.cache;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes a cache that spreads its keys over several servers. Each server, such
 * as a Redis or a database, is a <em>node</em>, and together they are a <em>pool</em>. A
 * key's hash decides which node has it, and a node's <em>weight</em> decides its share of
 * the keys. Each pool has a bean of this type, which works on any instance. Thread-safe.
 *
 * <pre>
 * Product product(String id) {
 *     return this.cache.getOrLoad("product:" + id, Product.class, Duration.ofHours(1),
 *             () -&gt; this.repository.load(id));
 * }
 * </pre>
 * <p>
 * With several pools, a parameter such as {@code userSessions} gets the pool that it is
 * named after, here {@code user-sessions}. A {@code @Qualifier} on a field also applies
 * to the constructor parameter of the same name, so Lombok needs no configuration. A
 * {@code @Primary} template takes precedence over both.
 */
public interface ShardedTemplate extends ShardedOperations {

	/**
	 * Returns the name of the pool.
	 * @return the name
	 */
	String name();

	/**
	 * Describes the pool without a request to its nodes.
	 * @return the description
	 */
	PoolDescription describe();

	/**
	 * Explains which node has a key, and why.
	 * @param key the key
	 * @return its placement
	 */
	Placement explain(String key);

	/**
	 * Pings every node, so that {@link #describe()} shows its current state.
	 * @return a future that completes with the description once every node has responded
	 * or the pool's timeout has passed; it never fails
	 */
	CompletableFuture<PoolDescription> probe();

	/**
	 * Returns the statistics of the near cache, which keeps copies of values in this
	 * instance's memory.
	 * @return the statistics; empty if the pool has no near cache
	 */
	Optional<NearCacheStatistics> near();

}

/**
 * What concerns all instances of an application: broadcasts, and the connections of its
 * clients.
 * <p>
 * <b>Incubating:</b> any release may change this package. The changelog names each
 * change.
 * <h2>Listed caches</h2>
 * <p>
 * These rules apply to the caches in {@code sm.backplane.caches.names}:
 * <ul>
 * <li>sm proxies each {@code CacheManager} bean, unless it is hidden from autowiring.
 * Inject a manager of a final class as {@code CacheManager}. If you decorate its caches,
 * sm takes each {@code put} for a change, so use {@code sync = true}.
 * <li>The caches that annotations name are created at startup. If you clear caches by
 * {@code getCacheNames()}, list all others in {@code spring.cache.cache-names}.
 * {@code resetCaches()} clears the caches, but keeps their names.
 * <li>A manager's asynchronous mode works, except for
 * {@code CaffeineCache.getAsyncCache()}. An eviction still blocks its thread.
 * <li>An instance clears the whole cache if it has never seen a key of the evicted key's
 * class, or if the keys of one method or transaction exceed 1 MiB.
 * <li>In a transaction, a put or a load changes the local cache immediately, as it does
 * without sm, so other requests can read the value before the commit. A transaction-aware
 * manager still defers the change.
 * <li>The evictions of a transaction take one round trip before its commit, while it
 * holds its locks, and one afterwards. Each eviction in JPA's last flush, as from a
 * {@code @PostUpdate} method, takes one more. Call {@code flush()} to send them together.
 * <li>A load counts from the beginning of its transaction, or with open-in-view from the
 * request's first use of JPA, because its data can be that old. Its value is not cached
 * if the key has been evicted since then.
 * <li>A load that reads the possibly stale result of a slow load counts as stale too. sm
 * sees that only on the same thread, and only in listed caches.
 * <li>With {@code sync = true}, the callers on one instance share a load. Caffeine's
 * statistics do not count that load.
 * <li>A shutdown waits up to 5 seconds for methods and transactions that evict or
 * publish. If an instance has evicted anything in its last minute, the others clear their
 * caches 5 seconds after its shutdown, to make up for later evictions.
 * </ul>
 * <h2>STOMP</h2>
 * <p>
 * These rules apply with {@code sm.backplane.stomp.enabled}:
 * <ul>
 * <li>A {@code @MessageMapping} method runs once. The interceptors of the inbound and the
 * broker channel run at the sender, so a frame that Spring Security rejects reaches
 * nobody.
 * <li>The sender's principal, its session attributes and the replies of
 * {@code @SubscribeMapping} stay on their instance, and so do events such as
 * {@code SessionConnectedEvent}.
 * <li>A message for one session reaches that session on any instance.
 * <li>With {@code setPreservePublishOrder}, a client gets the messages of one instance in
 * order.
 * <li>A frame that is too large, or has a header of an unsupported type, reaches nobody.
 * On a channel with an executor, Spring only logs the exception.
 * </ul>
 */
@NullMarked
package dev.sm.backplane;

import org.jspecify.annotations.NullMarked;

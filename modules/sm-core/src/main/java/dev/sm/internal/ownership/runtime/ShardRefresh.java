package dev.sm.internal.ownership.runtime;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import dev.sm.internal.ownership.SkippedIds;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a handler's {@code @ShardIds} method, and makes the stored shards match its
 * result. If the result would remove too many shards, none is removed, because one faulty
 * query must not stop the whole service. Thread-safe. Blocks its caller until the handler
 * and the store have responded.
 */
final class ShardRefresh {

	private static final Logger logger = LoggerFactory.getLogger(ShardingRuntime.class);

	/** The number of shards that one refresh may always remove. */
	private static final int ALWAYS_REMOVABLE = 10;

	private final String service;

	private final Callable<@Nullable Collection<ShardSpec>> source;

	private final SpecBatchWriter writer;

	private final Supplier<Optional<ServiceDescription>> known;

	private final double maxRemoval;

	private final SkippedIds skipped;

	private final AtomicLong calls = new AtomicLong();

	private long lastAppliedCall;

	private Map<String, ShardSpec> lastWritten = Map.of();

	/**
	 * @param source returns the shards, or nothing if the handler does not define them
	 * @param known the service as last known, if this instance follows all of it
	 * @param maxRemoval the largest part of the shards that one refresh may remove; 1 for
	 * all
	 */
	ShardRefresh(String service, Callable<@Nullable Collection<ShardSpec>> source, SpecBatchWriter writer,
			Supplier<Optional<ServiceDescription>> known, double maxRemoval) {
		this.service = service;
		this.source = source;
		this.skipped = new SkippedIds(service);
		this.writer = writer;
		this.known = known;
		this.maxRemoval = maxRemoval;
	}

	/**
	 * Refreshes the shards. Only those that existed before the handler was called can be
	 * removed, because its result may lack a shard that was added meanwhile.
	 */
	void refresh() {
		long call = this.calls.incrementAndGet();
		Set<String> before = this.known.get().map(ShardRefresh::ids).orElseGet(this.writer::ids);
		// No lock is held here, or a handler that hangs would block all later refreshes.
		Collection<ShardSpec> specs = callHandler();
		if (specs != null) {
			apply(call, before, specs);
		}
	}

	private synchronized void apply(long call, Set<String> before, Collection<ShardSpec> specs) {
		if (call < this.lastAppliedCall) {
			// A refresh that began later has overtaken this one, whose result is stale.
			return;
		}
		this.lastAppliedCall = call;
		Map<String, ShardSpec> listed = usable(specs);
		Set<String> removed = new HashSet<>(before);
		// A shard whose new spec is unusable is not removed. It keeps its old spec.
		specs.forEach((spec) -> removed.remove(spec.id()));
		if (removesTooMany(listed.size(), removed.size(), before.size())) {
			logger.warn(
					"Service '{}': the @ShardIds method returned {} shards, but there are {}. No shard is removed. If the result is correct,"
							+ " set 'sm.shards.max-removal' to 1 or remove them with ShardManager.remove",
					this.service, listed.size(), before.size());
			removed.clear();
		}
		if (removed.isEmpty() && listed.equals(this.lastWritten) && before.containsAll(listed.keySet())) {
			return;
		}
		this.writer.write(listed.values(), removed);
		this.lastWritten = listed;
		logger.info("Service '{}' now has {} shards, as returned by its @ShardIds method", this.service, listed.size());
	}

	/** Returns the specs that the store can take, the first for each id. */
	private Map<String, ShardSpec> usable(Collection<ShardSpec> specs) {
		Map<String, ShardSpec> listed = new LinkedHashMap<>();
		Set<String> reasons = new LinkedHashSet<>();
		for (ShardSpec spec : specs) {
			try {
				if (!spec.equals(this.lastWritten.get(spec.id()))) {
					this.writer.check(spec);
				}
				if (!listed.computeIfAbsent(spec.id(), (id) -> spec).equals(spec)) {
					reasons.add("a second, different spec of shard '" + spec.id() + "'");
				}
			}
			catch (IllegalArgumentException ex) {
				reasons.add("the spec of shard '" + spec.id() + "': " + ex.getMessage());
			}
		}
		this.skipped.report(reasons);
		return listed;
	}

	private @Nullable Collection<ShardSpec> callHandler() {
		try {
			return this.source.call();
		}
		catch (Exception | Error ex) {
			throw new ShardManagerException(ShardManagerException.Kind.UNAVAILABLE,
					"could not refresh the shards of service '" + this.service
							+ "'. They stay unchanged, because the @ShardIds method failed: " + ex,
					ex);
		}
	}

	private boolean removesTooMany(int listed, int removed, int before) {
		boolean many = listed == 0 || (removed > ALWAYS_REMOVABLE && removed > this.maxRemoval * before);
		return removed > 0 && many && this.maxRemoval < 1;
	}

	private static Set<String> ids(ServiceDescription description) {
		return description.shards().stream().map(ShardInfo::id).collect(Collectors.toSet());
	}

}

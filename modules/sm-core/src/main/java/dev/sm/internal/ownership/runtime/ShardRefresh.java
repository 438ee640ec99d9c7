package dev.sm.internal.ownership.runtime;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;

import dev.sm.internal.ownership.SkippedIds;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a handler's {@code @ShardIds} method, and makes the stored shards match its
 * result. Thread-safe. Blocks its caller until the handler and the store have responded.
 * <p>
 * Refreshes can overlap, on one instance or on several, and take no lock. Each compares
 * the result with what the store had <em>before</em> the handler was called, and replaces
 * only that. Otherwise a slow query would undo an edit that a later refresh has stored.
 */
final class ShardRefresh {

	private static final Logger logger = LoggerFactory.getLogger(ShardingRuntime.class);

	/** A removal is logged as a warning if it takes more shards than this, and most. */
	private static final int LARGE_REMOVAL = 10;

	private final String service;

	private final Callable<@Nullable Collection<ShardSpec>> source;

	private final SpecBatchWriter writer;

	private final SkippedIds skipped;

	private final Runnable ended;

	/**
	 * @param source returns the shards, or nothing if the handler does not define them
	 * @param ended runs when the source has thrown, or its result is stored. It does not
	 * run if the store fails, which may then still have specs that are known to be wrong
	 */
	ShardRefresh(String service, Callable<@Nullable Collection<ShardSpec>> source, SpecBatchWriter writer,
			Runnable ended) {
		this.service = service;
		this.source = source;
		this.skipped = new SkippedIds(service);
		this.writer = writer;
		this.ended = ended;
	}

	/**
	 * Like {@link #list(Map)}, but reads the store first. This instance's copy may still
	 * lack the last refresh.
	 */
	BooleanSupplier list() {
		return list(this.writer.texts());
	}

	/**
	 * Calls the handler, and returns the step that stores its result. That step returns
	 * false if it has left out a shard which somebody else has changed meanwhile.
	 * @param before the texts of the stored specs, by shard
	 */
	BooleanSupplier list(Map<String, String> before) {
		Collection<ShardSpec> specs = callHandler();
		return () -> {
			boolean complete = specs == null || store(before, specs);
			this.ended.run();
			return complete;
		};
	}

	private boolean store(Map<String, String> before, Collection<ShardSpec> specs) {
		List<ShardSpec> changed = changed(before, specs);
		Set<String> removed = new HashSet<>(before.keySet());
		// A shard whose new spec is unusable is not removed. It keeps its old spec.
		specs.forEach((spec) -> removed.remove(spec.id()));
		if (changed.isEmpty() && removed.isEmpty()) {
			return true;
		}
		if (removed.size() > Math.max(LARGE_REMOVAL, before.size() / 2)) {
			logger.warn(
					"Service '{}': {} of {} shards are removed, because the @ShardIds method no longer returns them. "
							+ "If that is wrong, correct its query, and they come back",
					this.service, removed.size(), before.size());
		}
		boolean complete = this.writer.write(changed, removed, (id, text) -> text.equals(before.getOrDefault(id, "")));
		long added = changed.stream().filter((spec) -> !before.containsKey(spec.id())).count();
		logger.info("Service '{}' now has {} shards, as returned by its @ShardIds method", this.service,
				before.size() + added - removed.size());
		return complete;
	}

	/**
	 * Returns the new and changed specs that the store can take, the first for each id.
	 */
	private List<ShardSpec> changed(Map<String, String> before, Collection<ShardSpec> specs) {
		List<ShardSpec> changed = new ArrayList<>();
		Map<String, ShardSpec> seen = new HashMap<>();
		Set<String> reasons = new LinkedHashSet<>();
		for (ShardSpec spec : specs) {
			ShardSpec first = seen.putIfAbsent(spec.id(), spec);
			try {
				if (first != null && !first.equals(spec)) {
					reasons.add("a second, different spec of shard '" + spec.id() + "'");
				}
				else if (first == null && !UserRequests.encodeSpec(spec).equals(before.get(spec.id()))) {
					this.writer.check(spec);
					changed.add(spec);
				}
			}
			catch (IllegalArgumentException ex) {
				reasons.add("the spec of shard '" + spec.id() + "': " + ex.getMessage());
			}
		}
		this.skipped.report(reasons);
		return changed;
	}

	private @Nullable Collection<ShardSpec> callHandler() {
		try {
			return this.source.call();
		}
		catch (Exception | Error ex) {
			this.ended.run();
			throw new ShardManagerException(ShardManagerException.Kind.UNAVAILABLE,
					"could not refresh the shards of service '" + this.service
							+ "'. They stay unchanged, because the @ShardIds method failed: " + ex,
					ex);
		}
	}

}

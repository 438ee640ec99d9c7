package dev.sm.internal.state;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Report on the state of shards for the log, the health endpoint, the meters and the
 * console: its size, what cannot be handed over, and what was lost. Thread-safe.
 */
public final class StateReport {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	private static final int MAX_LISTED = 20;

	/** How long a loss changes the status of the health indicator. */
	private static final Duration RECENT = Duration.ofMinutes(15);

	private final Map<String, Long> sizes = new ConcurrentHashMap<>();

	private final Map<String, String> blocked = new ConcurrentSkipListMap<>();

	private final Map<String, String> lost = new ConcurrentSkipListMap<>();

	/** The epoch at which each shard last lost its state. */
	private final Map<String, Long> lostEpochs = new ConcurrentHashMap<>();

	private final Map<String, Long> losses = new ConcurrentHashMap<>();

	private final List<BiConsumer<Shard, String>> listeners = new CopyOnWriteArrayList<>();

	private volatile Instant lastLoss = Instant.MIN;

	/** Notes the size of a state that could be written or read. */
	public void measured(Shard shard, long bytes) {
		this.sizes.put(name(shard), bytes);
		this.blocked.remove(name(shard));
	}

	/** Notes that a state cannot be handed over, and warns once for each reason. */
	public synchronized void blocked(Shard shard, String reason, @Nullable Throwable cause) {
		Level level = this.blocked.containsValue(reason) ? Level.DEBUG : Level.WARN;
		this.blocked.put(name(shard), reason);
		logger.atLevel(level)
			.setCause(cause)
			.log("The state of shard '{}' of service '{}' cannot be handed over: {}", shard.id(), shard.service(),
					reason);
	}

	boolean isBlocked(Shard shard) {
		return this.blocked.containsKey(name(shard));
	}

	/**
	 * Reports that a state, or its latest changes, are lost. That counts once for each
	 * ownership, and stays in the report until this instance stops.
	 * @param reason a clause without the application's data, because many can read it
	 */
	public void lost(Shard shard, String reason) {
		Long before = this.lostEpochs.put(name(shard), shard.epoch());
		if (before != null && before == shard.epoch()) {
			return;
		}
		this.lost.put(name(shard), reason);
		this.losses.merge(shard.service(), 1L, Long::sum);
		this.lastLoss = Instant.now();
		logger.error("The state of shard '{}' of service '{}' is lost: {}", shard.id(), shard.service(), reason);
		this.listeners.forEach((listener) -> listener.accept(shard, reason));
	}

	/** Adds a listener that gets each loss with its reason. It must not block. */
	public void whenLost(BiConsumer<Shard, String> listener) {
		this.listeners.add(listener);
	}

	/** How often a shard of a service has lost state since the start. */
	public long losses(String service) {
		return this.losses.getOrDefault(service, 0L);
	}

	/** Whether state was lost in the last 15 minutes. */
	public boolean hasRecentLoss() {
		return this.lastLoss.isAfter(Instant.now().minus(RECENT));
	}

	/** The number of shards of a service whose state cannot be handed over. */
	public long blocked(String service) {
		return this.blocked.keySet().stream().filter((name) -> name.startsWith(service + "/")).count();
	}

	/** Whether anything is lost or blocked. */
	boolean hasFaults() {
		return !this.lost.isEmpty() || !this.blocked.isEmpty();
	}

	/** Forgets the size of a state, and why it could not be handed over. */
	public void clear(Shard shard) {
		this.sizes.remove(name(shard));
		this.blocked.remove(name(shard));
	}

	Map<String, Object> details() {
		Map<String, Object> details = new LinkedHashMap<>();
		details.put("stateBytes", this.sizes.values().stream().mapToLong(Long::longValue).sum());
		details.put("largestStateBytes", this.sizes.values().stream().mapToLong(Long::longValue).max().orElse(0));
		details.put("blockedStates", list(this.blocked));
		details.put("lostStates", list(this.lost));
		return details;
	}

	private static List<String> list(Map<String, String> reasons) {
		return reasons.entrySet()
			.stream()
			.limit(MAX_LISTED)
			.map((each) -> each.getKey() + ": " + each.getValue())
			.toList();
	}

	private static String name(Shard shard) {
		return shard.service() + "/" + shard.id();
	}

}

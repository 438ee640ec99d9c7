package dev.sm.internal.state;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Report on the state of shards for the log and the health endpoint: its size, what
 * cannot be handed over, and what was lost. Thread-safe.
 */
public final class StateReport {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	private static final int MAX_LISTED = 20;

	private final Map<String, Long> sizes = new ConcurrentHashMap<>();

	private final Map<String, String> blocked = new ConcurrentSkipListMap<>();

	private final Map<String, String> lost = new ConcurrentSkipListMap<>();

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

	/** Notes that a state is lost. It stays in the report until this instance stops. */
	public void lost(Shard shard, String reason) {
		this.lost.put(name(shard), reason);
		logger.error("The state of shard '{}' of service '{}' is lost: {}", shard.id(), shard.service(), reason);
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

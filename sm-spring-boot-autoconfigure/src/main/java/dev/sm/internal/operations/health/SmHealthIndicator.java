package dev.sm.internal.operations.health;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

import dev.sm.internal.call.RunningCalls;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.state.writebehind.StateLosses;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.FixedShards;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/**
 * Health indicator for coordination and ownership. It is {@code DOWN} while this instance
 * has no session, because it cannot hold shards then, while many calls are stuck, while
 * the database or the coordination store refuses writes, and while most other instances
 * cannot call it. A failing shard is shown, but does not make the instance unhealthy,
 * because it affects only itself. Thread-safe.
 */
public class SmHealthIndicator extends AbstractHealthIndicator {

	/** The maximum number of ids in the details. */
	private static final int MAX_LISTED = 20;

	private final StoreDescription store;

	private final WriteRefusals refusals;

	private final ShardingRuntime runtime;

	private final StateLosses losses;

	private final @Nullable RunningCalls calls;

	private final MessageRuntime messages;

	private final BooleanSupplier databaseReadOnly;

	public SmHealthIndicator(StoreDescription store, WriteRefusals refusals, ShardingRuntime runtime,
			StateLosses losses, @Nullable RunningCalls calls, MessageRuntime messages,
			BooleanSupplier databaseReadOnly) {
		super("Could not read the state of ownership");
		this.store = store;
		this.refusals = refusals;
		this.runtime = runtime;
		this.losses = losses;
		this.calls = calls;
		this.messages = messages;
		this.databaseReadOnly = databaseReadOnly;
	}

	@Override
	protected void doHealthCheck(Health.Builder builder) {
		MembershipStatus status = this.runtime.status();
		Collection<String> unreachable = this.runtime.unreachablePeers().values();
		boolean evacuated = this.runtime.isEvacuated();
		builder.status((status.valid() && !evacuated) ? "UP" : "DOWN");
		if (evacuated) {
			builder.withDetail("unreachable", "most other instances cannot reach this one on its port for calls");
		}
		if (!unreachable.isEmpty()) {
			builder.withDetail("cannotReach", unreachable.stream().limit(MAX_LISTED).toList());
		}
		if (this.calls != null && !this.calls.stuck().isEmpty()) {
			builder.withDetail("stuckCalls", this.calls.stuck());
			if (this.calls.areManyStuck()) {
				builder.down();
			}
		}
		if (this.databaseReadOnly.getAsBoolean()) {
			builder.down().withDetail("database", "the application's connections lead to a read-only server");
		}
		String refusal = this.refusals.reason();
		if (refusal != null) {
			builder.down().withDetail("storeRefusesWrites", refusal);
		}
		Map<String, String> stalledInboxes = this.messages.stalledInboxes();
		if (!stalledInboxes.isEmpty()) {
			builder.down().withDetail("stalledInboxes", stalledInboxes);
		}
		builder.withDetail("coordination", this.store.type());
		if (this.store.local()) {
			builder.withDetail("warning",
					"coordination is local to this JVM: other instances would own the same shards");
		}
		builder.withDetail("participant", this.runtime.participantId());
		builder.withDetail("session", status.valid() ? "valid" : "not valid");
		if (status.lastError() != null) {
			builder.withDetail("lastError", status.lastError());
		}
		if (!status.valid() && status.silence() != null) {
			builder.withDetail("storeResponded", status.silence().toSeconds() + " s ago");
		}
		if (this.losses.count() > 0) {
			builder.withDetail("lostStates", this.losses.recent());
		}
		Map<String, Object> details = new LinkedHashMap<>();
		this.runtime.managers()
			.forEach((name, manager) -> details.put(name,
					details(manager, status.valid() && !this.runtime.isUnused(name))));
		builder.withDetail("services", details);
	}

	/**
	 * The details of a service. Data about other participants is included only while it
	 * is current.
	 */
	private static Map<String, Object> details(ShardManager manager, boolean current) {
		Map<String, Object> details = new LinkedHashMap<>();
		details.put("held", manager.held().size());
		if (current) {
			manager.known().ifPresent((service) -> add(details, service));
		}
		return details;
	}

	private static void add(Map<String, Object> details, ServiceDescription service) {
		details.put("shards", service.shards().size());
		FixedShards fixed = service.fixedShards();
		if (fixed != null && !fixed.waitsFor().isEmpty()) {
			details.put("fixedShards", fixed.count() + ": " + fixed.waitsFor());
		}
		details.put("participants", service.participants().size());
		details.put("controller", (service.controller() != null) ? service.controller() : "none");
		details.put("failing", ids(service, ShardState.FAILING));
		details.put("unplaced", ids(service, ShardState.UNPLACED));
	}

	private static List<String> ids(ServiceDescription service, ShardState state) {
		return service.shards()
			.stream()
			.filter((shard) -> shard.state() == state)
			.map(ShardInfo::id)
			.limit(MAX_LISTED)
			.toList();
	}

}

package dev.sm.internal.operations.health;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.FixedShards;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;

import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/**
 * Health indicator for coordination and ownership. It is {@code DOWN} while this instance
 * has no session, because it cannot hold shards then. A shard in quarantine is shown, but
 * does not make the instance unhealthy, because it affects only itself. Thread-safe.
 */
public class SmHealthIndicator extends AbstractHealthIndicator {

	/** The maximum number of ids in the details. */
	private static final int MAX_LISTED = 20;

	private final String coordination;

	private final String participantId;

	private final Supplier<MembershipStatus> membership;

	private final Supplier<Map<String, ShardManager>> services;

	private final Supplier<Map<String, Object>> states;

	/**
	 * Creates the indicator.
	 * @param coordination the type of the coordination store, such as {@code local}
	 * @param membership supplies the status of its session
	 * @param services supplies the managers of its services by name
	 * @param states supplies the details about the state of shards
	 */
	public SmHealthIndicator(String coordination, String participantId, Supplier<MembershipStatus> membership,
			Supplier<Map<String, ShardManager>> services, Supplier<Map<String, Object>> states) {
		super("Could not read the state of ownership");
		this.coordination = coordination;
		this.participantId = participantId;
		this.membership = membership;
		this.services = services;
		this.states = states;
	}

	@Override
	protected void doHealthCheck(Health.Builder builder) {
		MembershipStatus status = this.membership.get();
		builder.status(status.valid() ? "UP" : "DOWN");
		builder.withDetail("coordination", this.coordination);
		if (this.coordination.equals("local")) {
			builder.withDetail("warning",
					"coordination is local to this JVM: " + "other instances would own the same shards");
		}
		builder.withDetail("participant", this.participantId);
		builder.withDetail("session", status.valid() ? "valid" : "not valid");
		if (status.lastError() != null) {
			builder.withDetail("lastError", status.lastError());
		}
		if (!status.valid() && status.silence() != null) {
			builder.withDetail("storeAnswered", status.silence().toSeconds() + " s ago");
		}
		builder.withDetails(this.states.get());
		Map<String, Object> details = new LinkedHashMap<>();
		new TreeMap<>(this.services.get())
			.forEach((name, manager) -> details.put(name, details(manager, status.valid())));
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
		details.put("quarantined", ids(service, ShardState.QUARANTINED));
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

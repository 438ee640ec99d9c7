package dev.sm.internal.operations.endpoint;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationPlan;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolMigrations;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.event.OperatorLog;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Actuator endpoint that shows and controls the migrations of the pools. Thread-safe.
 */
@Endpoint(id = "migration", defaultAccess = Access.READ_ONLY)
public class MigrationEndpoint {

	private static final String ACTIONS = "plan, begin, end, abort";

	private final Supplier<Set<String>> pools;

	private final PoolMigrations migrations;

	private final OperatorLog log;

	private final Operators operators;

	/**
	 * Creates the endpoint.
	 * @param pools supplies the names of the pools
	 */
	public MigrationEndpoint(Supplier<Set<String>> pools, PoolMigrations migrations) {
		this(pools, migrations, OperatorLog.NONE, Operators.ANYBODY);
	}

	/**
	 * Creates an endpoint that logs the requests of operators.
	 * @param pools supplies the names of the pools
	 * @param operators the users who may write
	 */
	public MigrationEndpoint(Supplier<Set<String>> pools, PoolMigrations migrations, OperatorLog log,
			Operators operators) {
		this.pools = pools;
		this.migrations = migrations;
		this.log = log;
		this.operators = operators;
	}

	/** Returns the status of all pools' migrations. */
	@ReadOperation
	public Migrations migrations() {
		Map<String, Status> all = new LinkedHashMap<>();
		for (String pool : new TreeSet<>(this.pools.get())) {
			all.put(pool, Status.of(this.migrations.status(pool)));
		}
		return new Migrations(all);
	}

	/**
	 * Plans, begins, ends or aborts a migration.
	 * @param nodes the new weights, such as {@code n1=100,n2=150}
	 * @param mode how keys are moved: {@code active} or {@code passive}
	 * @param continuum the new algorithm, or {@code null} for the current one
	 * @param hash its hash function, or {@code null} for its default
	 * @return the plan, or the status of the migration
	 */
	@WriteOperation
	public WebEndpointResponse<OperationResponseBody> steer(SecurityContext security, @Selector String pool,
			@Nullable String action, @Nullable String nodes, @Nullable String mode, @Nullable String continuum,
			@Nullable String hash) {
		Map<String, @Nullable String> details = new LinkedHashMap<>();
		details.put("pool", pool);
		details.put("nodes", nodes);
		details.put("mode", mode);
		details.put("continuum", continuum);
		details.put("hash", hash);
		return AuditedOperation.answer(this.log, security, "migration", action, details, () -> {
			this.operators.check(security);
			if (!this.pools.get().contains(pool)) {
				throw EndpointResponses.unknown("pool", pool, this.pools.get());
			}
			String asked = RequestValidator.action(action, ACTIONS);
			ContinuumSpec other = continuum(continuum, hash);
			return switch (asked) {
				case "plan" -> Plan.of(this.migrations.plan(pool, weights(nodes, other, asked), other));
				case "begin" ->
					Status.of(this.migrations.begin(pool, weights(nodes, other, asked), other, mode(mode, asked)));
				case "end" -> Status.of(this.migrations.end(pool));
				case "abort" -> Status.of(this.migrations.abort(pool));
				default -> throw RequestValidator.unknownAction(asked, ACTIONS);
			};
		});
	}

	private static @Nullable ContinuumSpec continuum(@Nullable String algorithm, @Nullable String hash) {
		if (algorithm == null && hash != null) {
			throw new IllegalArgumentException("'hash' needs 'continuum', the algorithm that it is for");
		}
		return (algorithm != null) ? new ContinuumSpec(algorithm, Map.of(), hash, null) : null;
	}

	/**
	 * Returns the new weights. With another continuum, the default is the current
	 * weights.
	 */
	private static Map<String, Integer> weights(@Nullable String nodes, @Nullable ContinuumSpec other, String action) {
		return (nodes == null && other != null) ? Map.of()
				: RequestValidator.weights(RequestValidator.required("nodes", nodes, action));
	}

	private static MigrationMode mode(@Nullable String mode, String action) {
		String asked = RequestValidator.required("mode", mode, action);
		return switch (asked.toLowerCase(Locale.ROOT)) {
			case "active" -> MigrationMode.ACTIVE;
			case "passive" -> MigrationMode.PASSIVE;
			default -> throw new IllegalArgumentException("'mode' must be active or passive (was '" + asked + "')");
		};
	}

	/**
	 * Response with the migrations of all pools.
	 *
	 * @param pools the status of each, by the name of the pool
	 */
	public record Migrations(Map<String, Status> pools) implements OperationResponseBody {

	}

	/**
	 * Status of a pool's migration.
	 *
	 * @param phase the phase; {@code STABLE} if none is running
	 * @param mode {@code active}, {@code passive}, or {@code null} if none is running
	 * @param remaining the number of remaining keys, or {@code null} while that is
	 * unknown
	 * @param share the share of the key space that moves: 0 to 1
	 * @param startedAt when it started, or {@code null} if none is running
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	public record Status(String phase, @Nullable String mode, Map<String, Integer> from, Map<String, Integer> to,
			long moved, @Nullable Long remaining, double share,
			@Nullable String startedAt) implements OperationResponseBody {

		private static Status of(MigrationStatus status) {
			String mode = (status.mode() != null) ? status.mode().name().toLowerCase(Locale.ROOT) : null;
			String startedAt = (status.startedAt() != null) ? status.startedAt().toString() : null;
			return new Status(status.phase().name(), mode, status.from(), status.to(), status.moved(),
					status.remaining(), status.share(), startedAt);
		}

	}

	/**
	 * Estimated extent of a migration.
	 *
	 * @param share the share of the key space that moves: 0 to 1
	 * @param keys the estimated number of these keys, or {@code null} if a node did not
	 * return it
	 * @param bytes their estimated size in bytes, or {@code null} likewise
	 * @param moves the same for each pair of nodes
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	public record Plan(double share, @Nullable Long keys, @Nullable Long bytes,
			List<MigrationPlan.Move> moves) implements OperationResponseBody {

		private static Plan of(MigrationPlan plan) {
			return new Plan(plan.share(), plan.keys(), plan.bytes(), plan.moves());
		}

	}

}

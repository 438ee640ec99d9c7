package dev.sm.internal.cache;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.PoolSettings.MigrationFence;
import dev.sm.internal.cache.PoolSettings.OnChange;
import dev.sm.internal.cache.PoolSettings.Type;
import org.jspecify.annotations.Nullable;

/**
 * Builds the settings of a pool without properties, and without their checks.
 */
public final class PoolSettingsBuilder {

	public static final LoadSettings LOAD = loadWithin(Duration.ofSeconds(10));

	public static final HealthSettings HEALTH = new HealthSettings(5, Duration.ofMillis(200), Duration.ofSeconds(5),
			250_000);

	public static final ValueSettings VALUES = new ValueSettings(null, null);

	private final String name;

	private Type type = Type.SHARDED;

	private String algorithm = "weighted";

	private @Nullable String hash;

	private @Nullable String hashTag;

	private String keyPrefix = "";

	/** Unlike the property: a test has its servers to itself. */
	private boolean ownsAllKeys = true;

	private @Nullable Duration defaultTtl;

	/** Longer than the property's default, so that a slow machine does not reach it. */
	private Duration timeout = Duration.ofSeconds(20);

	private LoadSettings load = LOAD;

	private OnChange onChange = OnChange.KEEP;

	private @Nullable Integer migrationRate;

	private MigrationFence migrationFence = MigrationFence.CONNECTION;

	private HealthSettings health = HEALTH;

	private ReplicaSettings replicas = replicasThatWrite(ReplicaSettings.Write.ALL);

	private @Nullable NearSettings near;

	private @Nullable FailoverSettings failover;

	private ValueSettings values = VALUES;

	private final List<NodeSettings> nodes = new ArrayList<>();

	private PoolSettingsBuilder(String name) {
		this.name = name;
	}

	public static PoolSettingsBuilder named(String name) {
		return new PoolSettingsBuilder(name);
	}

	public static LoadSettings loadWithin(Duration deadline) {
		return new LoadSettings(deadline, null);
	}

	public static ReplicaSettings replicasThatWrite(ReplicaSettings.Write write) {
		return new ReplicaSettings(write, 0.05, true, Duration.ofMinutes(1), Duration.ofSeconds(10), 100_000, null);
	}

	public PoolSettingsBuilder type(Type type) {
		this.type = type;
		return this;
	}

	public PoolSettingsBuilder algorithm(String algorithm) {
		this.algorithm = algorithm;
		return this;
	}

	public PoolSettingsBuilder hash(@Nullable String hash) {
		this.hash = hash;
		return this;
	}

	public PoolSettingsBuilder hashTag(@Nullable String hashTag) {
		this.hashTag = hashTag;
		return this;
	}

	public PoolSettingsBuilder keyPrefix(String keyPrefix) {
		this.keyPrefix = keyPrefix;
		return this;
	}

	public PoolSettingsBuilder defaultTtl(@Nullable Duration defaultTtl) {
		this.defaultTtl = defaultTtl;
		return this;
	}

	public PoolSettingsBuilder timeout(Duration timeout) {
		this.timeout = timeout;
		return this;
	}

	public PoolSettingsBuilder loadDeadline(Duration loadDeadline) {
		return load(loadWithin(loadDeadline));
	}

	public PoolSettingsBuilder load(LoadSettings load) {
		this.load = load;
		return this;
	}

	public PoolSettingsBuilder ownsAllKeys(boolean ownsAllKeys) {
		this.ownsAllKeys = ownsAllKeys;
		return this;
	}

	public PoolSettingsBuilder onChange(OnChange onChange) {
		this.onChange = onChange;
		return this;
	}

	public PoolSettingsBuilder migrationRate(@Nullable Integer migrationRate) {
		this.migrationRate = migrationRate;
		return this;
	}

	public PoolSettingsBuilder migrationFence(MigrationFence migrationFence) {
		this.migrationFence = migrationFence;
		return this;
	}

	public PoolSettingsBuilder health(HealthSettings health) {
		this.health = health;
		return this;
	}

	public PoolSettingsBuilder replicas(ReplicaSettings replicas) {
		this.replicas = replicas;
		return this;
	}

	public PoolSettingsBuilder near(@Nullable NearSettings near) {
		this.near = near;
		return this;
	}

	public PoolSettingsBuilder failover(@Nullable FailoverSettings failover) {
		this.failover = failover;
		return this;
	}

	public PoolSettingsBuilder values(ValueSettings values) {
		this.values = values;
		return this;
	}

	public PoolSettingsBuilder node(NodeSettings node) {
		this.nodes.add(node);
		return this;
	}

	public PoolSettingsBuilder node(NodeSettingsBuilder node) {
		return node(node.build());
	}

	public PoolSettings build() {
		PlacementSettings placement = new PlacementSettings(this.algorithm, this.hash, this.hashTag, this.keyPrefix,
				this.ownsAllKeys);
		MigrationSettings migration = new MigrationSettings(this.onChange, this.migrationRate, this.migrationFence);
		return new PoolSettings(this.name, this.type, placement, this.defaultTtl, this.timeout, this.load, migration,
				this.health, this.replicas, this.near, this.failover, this.values, this.nodes);
	}

}

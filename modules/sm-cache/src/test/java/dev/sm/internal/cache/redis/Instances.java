package dev.sm.internal.cache.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;
import dev.sm.coordination.CoordinationStore;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.RedisServers;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.coordination.local.LocalCoordinationStore;

import org.springframework.data.redis.core.StringRedisTemplate;

import static org.awaitility.Awaitility.await;

/** Instances that share a pool of three Redis servers, which a fourth can join. */
final class Instances {

	/** It has a character that means something in a pattern. */
	static final String PREFIX = "app[1]:";

	private static final CoordinationStore STORE = LocalCoordinationStore.shared("connection-factory");

	private final List<Pools> pools = new ArrayList<>();

	private final String nameOnNodes;

	Instances(RedisServers servers, int count, UnaryOperator<PoolSettingsBuilder> change) {
		PoolSettingsBuilder settings = PoolSettingsBuilder.named("p").keyPrefix(PREFIX).timeout(Duration.ofSeconds(20));
		for (int i = 0; i < 4; i++) {
			settings.node(NodeSettingsBuilder.of("n" + i, servers.get(i).url(), (i < 3) ? 100 : 0));
		}
		this.nameOnNodes = PoolNames.onNodes(settings.build());
		String place = "/" + UUID.randomUUID();
		for (int i = 0; i < count; i++) {
			this.pools.add(servers.keep(RedisServers.builder()
				.pools(List.of(change.apply(settings).build()))
				.coordinationStore(STORE, place, Duration.ofSeconds(20))
				.participant("i" + i, Duration.ofSeconds(30))
				.build()));
		}
	}

	/** Returns the token of a copy, as a mover of this pool would choose it. */
	String token(String name) {
		return this.nameOnNodes + ":" + name;
	}

	ShardedTemplate pool(int instance) {
		return this.pools.get(instance).get("p");
	}

	ShardedRedisConnectionFactory factory(int instance) {
		return new ShardedRedisConnectionFactory(pool(instance));
	}

	StringRedisTemplate redis(int instance) {
		return new StringRedisTemplate(factory(instance));
	}

	PoolMigrations migrations() {
		return this.pools.get(0).migrations();
	}

	MigrationPhase phase() {
		return migrations().status("p").step();
	}

	void begin(int nodes, MigrationMode mode) {
		migrations().begin("p", Map.of("n0", 100, "n1", 100, "n2", 100, "n3", (nodes == 4) ? 100 : 0), mode);
	}

	/** Ends the migration if it may end, and returns whether it is over. */
	boolean tryToEnd() {
		try {
			if (phase() != MigrationPhase.STABLE) {
				migrations().end("p");
			}
			return phase() == MigrationPhase.STABLE;
		}
		catch (MigrationRefusedException ex) {
			return false;
		}
	}

	void end() {
		await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(60)).until(this::tryToEnd);
	}

	void awaitPhase(MigrationPhase phase) {
		await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(60)).until(() -> phase() == phase);
	}

}

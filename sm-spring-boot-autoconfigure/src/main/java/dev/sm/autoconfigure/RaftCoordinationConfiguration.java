package dev.sm.autoconfigure;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Keys;
import dev.sm.internal.coordination.raft.RaftCoordinationStore;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.services.keyvalue.KeySpace;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Configuration of coordination through an embedded Raft group. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCoordination(CoordinationType.RAFT)
@ConditionalOnClass(
		name = { "dev.sm.internal.coordination.raft.RaftCoordinationStore", "org.apache.ratis.server.RaftServer",
				"org.apache.ratis.grpc.GrpcFactory", "org.apache.ratis.metrics.impl.MetricRegistriesImpl" })
@ConditionalOnMissingBean(CoordinationStore.class)
class RaftCoordinationConfiguration {

	private static final String PREFIX = "sm.coordination.raft";

	private static final String LIBRARY = "org.apache.ratis";

	/**
	 * The maximum election timeout. With a longer one, sessions would expire during an
	 * election; a shorter one causes more elections.
	 */
	private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(1);

	private static final Duration MIN_ELECTION_TIMEOUT = Duration.ofMillis(250);

	@Bean(destroyMethod = "close")
	RaftCoordinationStore smCoordinationStore(SmProperties properties, Environment environment,
			ObjectProvider<SslBundles> sslBundles, ObjectProvider<LoggingSystem> logging) throws IOException {
		logging.ifAvailable(RaftCoordinationConfiguration::quieten);
		CoordinationProperties.Raft raft = properties.coordination().raft();
		checkPrefix(properties.coordination().prefix());
		try {
			RaftCoordinationStore.Settings settings = settings(raft, peers(raft, environment),
					tls(raft.ssl().bundle(), sslBundles.getIfAvailable()), properties.coordination().sessionTtl());
			return new RaftCoordinationStore(settings);
		}
		catch (IllegalArgumentException ex) {
			throw new StartFailureException(StartFailureException.sentence(ex),
					"Correct the properties below '" + PREFIX + "'.");
		}
		catch (RaftCoordinationStore.RefusedException ex) {
			throw new StartFailureException(StartFailureException.sentence(ex),
					"Give each instance a data directory ('" + PREFIX + ".data-dir') and an address ('" + PREFIX
							+ ".address') of its own. You can delete a data directory that is no longer needed.");
		}
	}

	private static void checkPrefix(String prefix) {
		if (Keys.covers(prefix, KeySpace.ROOT) || Keys.covers(KeySpace.ROOT, prefix)) {
			throw PropertyChecks.invalid("sm.coordination.prefix", prefix,
					"a path outside '" + KeySpace.ROOT + "', which contains the keys of HTTP clients");
		}
	}

	private static RaftCoordinationStore.Settings settings(CoordinationProperties.Raft raft, List<String> peers,
			RaftCoordinationStore.@Nullable Tls tls, Duration sessionTtl) {
		String address = raft.address().trim();
		String self = StringUtils.hasText(raft.id()) ? raft.id().trim() + "@" + address : address;
		String dataDir = StringUtils.hasText(raft.dataDir()) ? raft.dataDir()
				: "sm-raft/" + self.replaceAll("[^\\p{Alnum}._-]", "_");
		Duration electionTimeout = Collections.min(List.of(sessionTtl.dividedBy(4), MAX_ELECTION_TIMEOUT));
		return new RaftCoordinationStore.Settings(self, peers, Path.of(dataDir), tls, raft.insecure(),
				RequestTimeout.of(sessionTtl), Collections.max(List.of(electionTimeout, MIN_ELECTION_TIMEOUT)));
	}

	/**
	 * The peers of this member. Without the property, it forms a group alone, whatever
	 * its address is.
	 */
	private static List<String> peers(CoordinationProperties.Raft raft, Environment environment) {
		if (Binder.get(environment).bind(PREFIX + ".peers", Bindable.listOf(String.class)).isBound()) {
			return raft.peers();
		}
		return List.of(StringUtils.hasText(raft.id()) ? raft.id().trim() + "@" + raft.address() : raft.address());
	}

	private static RaftCoordinationStore.@Nullable Tls tls(@Nullable String bundle, @Nullable SslBundles sslBundles) {
		if (!StringUtils.hasText(bundle)) {
			return null;
		}
		ReloadingCertificates certificates = new ReloadingCertificates("Raft",
				PropertyChecks.requireBundle(PREFIX + ".ssl.bundle", bundle, sslBundles), bundle);
		return new RaftCoordinationStore.Tls(certificates.keyManager(), certificates.trustManager());
	}

	/**
	 * Raises the log level of Ratis, which logs every step of an election, and lost
	 * members as errors.
	 */
	private static void quieten(LoggingSystem logging) {
		LoggerConfiguration configured = logging.getLoggerConfiguration(LIBRARY);
		if (configured == null || configured.getConfiguredLevel() == null) {
			logging.setLogLevel(LIBRARY, LogLevel.OFF);
		}
	}

}

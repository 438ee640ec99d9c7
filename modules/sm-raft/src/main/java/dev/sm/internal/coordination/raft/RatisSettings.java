package dev.sm.internal.coordination.raft;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Factory for the configuration of Ratis.
 */
final class RatisSettings {

	/** The number of entries after which a snapshot is taken. */
	private static final long ENTRIES_PER_SNAPSHOT = 20_000;

	/** The number of entries before the snapshot that are kept for slow members. */
	private static final long ENTRIES_KEPT = 5_000;

	/**
	 * The size of the write buffer: larger than one batch, which is larger than any
	 * entry.
	 */
	private static final SizeInBytes WRITE_BUFFER = SizeInBytes.valueOf("4MB");

	/**
	 * The delays before a leader contacts a member again that did not respond, at most as
	 * long as that member waits for a leader. After the last number there would be no
	 * delay.
	 */
	private static final String APPEND_RETRIES = "1ms,10, 200ms," + Integer.MAX_VALUE;

	private RatisSettings() {
	}

	static RaftProperties server(RaftCoordinationStore.Settings settings, DataDirectory directory,
			boolean afterFailure) {
		RaftProperties properties = client(Duration.ofSeconds(3));
		MemberAddress self = settings.member();
		RaftServerConfigKeys.setStorageDir(properties, List.of(directory.log().toFile()));
		GrpcConfigKeys.Server.setPort(properties, self.port());
		if (self.isLoopback()) {
			GrpcConfigKeys.Server.setHost(properties, self.host());
		}
		GrpcConfigKeys.Server.setAsyncRequestThreadPoolSize(properties, 8);
		elections(properties, settings, afterFailure);
		log(properties);
		// a pause of any length must not end an application
		RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(3650, TimeUnit.DAYS));
		RaftServerConfigKeys.setStagingTimeout(properties, TimeDuration.valueOf(30, TimeUnit.SECONDS));
		// the state itself recognizes repeated commits
		RaftServerConfigKeys.RetryCache.setExpiryTime(properties, TimeDuration.valueOf(2, TimeUnit.SECONDS));
		return properties;
	}

	private static void elections(RaftProperties properties, RaftCoordinationStore.Settings settings,
			boolean afterFailure) {
		long millis = settings.electionTimeout().toMillis();
		RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(millis));
		RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(2 * millis));
		// A single member need not wait for others. A member whose log has failed
		// lets the others go first. With a full disk, it would win and fail again and
		// again, and no session would expire, because each election renews them.
		boolean alone = settings.members().size() == 1;
		long delayMillis = afterFailure ? 3 * millis : 0;
		RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(alone ? 10 : delayMillis + millis / 4));
		RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(alone ? 20 : delayMillis + millis));
		RaftServerConfigKeys.Rpc.setRequestTimeout(properties, millis(Math.max(1000, millis)));
		RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, millis(2 * millis));
	}

	private static void log(RaftProperties properties) {
		// entries that are not in the log yet must not count as written: a heartbeat
		// could apply entries of an earlier leader that are about to be removed
		RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
		RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
		RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, ENTRIES_PER_SNAPSHOT);
		RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
		RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
		RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
		RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
		RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, ENTRIES_KEPT);
		RaftServerConfigKeys.Log.setPurgeGap(properties, 1024);
		RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("8MB"));
		RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("256KB"));
		RaftServerConfigKeys.Log.setWriteBufferSize(properties, WRITE_BUFFER);
		RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
		RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("16MB"));
		RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf("32MB"));
		RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, APPEND_RETRIES);
		RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf("3MB"));
		RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf("64MB"));
	}

	/**
	 * Creates the client for requests to other members.
	 * @param settings may have keys and trust
	 */
	static RaftClientRpc rpc(RaftCoordinationStore.Settings settings, ClientId clientId, Duration requestTimeout) {
		return new GrpcFactory(tls(settings)).newRaftClientRpc(clientId, client(requestTimeout));
	}

	private static RaftProperties client(Duration requestTimeout) {
		RaftProperties properties = new RaftProperties();
		RaftConfigKeys.Rpc.setType(properties, SupportedRpcType.GRPC);
		GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf("16MB"));
		RaftClientConfigKeys.Rpc.setRequestTimeout(properties, millis(requestTimeout.toMillis()));
		return properties;
	}

	/**
	 * Creates the parameters of a server, in addition to its properties.
	 * @param settings may have keys and trust
	 */
	static Parameters parameters(RaftCoordinationStore.Settings settings) {
		Parameters parameters = tls(settings);
		GrpcConfigKeys.Server.setServicesCustomizer(parameters, new MemberMessages());
		return parameters;
	}

	/**
	 * Configures mutual TLS with one context: servers and clients use the same
	 * certificate and trust the same authorities.
	 */
	private static Parameters tls(RaftCoordinationStore.Settings settings) {
		Parameters parameters = new Parameters();
		RaftCoordinationStore.Tls tls = settings.tls();
		if (tls != null) {
			GrpcConfigKeys.TLS.setConf(parameters, new GrpcTlsConfig(tls.keyManager(), tls.trustManager(), true));
		}
		return parameters;
	}

	private static TimeDuration millis(long millis) {
		return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
	}

}

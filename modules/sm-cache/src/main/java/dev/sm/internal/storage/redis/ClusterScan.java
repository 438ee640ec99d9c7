package dev.sm.internal.storage.redis;

import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeUnavailableException;
import dev.sm.storage.ScanPage;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.models.partitions.Partitions;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode.NodeFlag;
import org.jspecify.annotations.Nullable;

/**
 * Scanner of a Redis Cluster, which scans the primaries one after the other, in the order
 * of their ids. The cursor consists of the id and that server's own cursor. Keys that the
 * cluster moves between servers in the meantime may be missed or returned twice.
 */
final class ClusterScan {

	private ClusterScan() {
	}

	static boolean isClusterCursor(String cursor) {
		return cursor.matches("[0-9a-f]{40}:[0-9]{1,20}");
	}

	static CompletionStage<ScanPage> page(StatefulRedisClusterConnection<byte[], byte[]> cluster,
			NodeCommand.Scan scan) {
		NavigableSet<String> servers = primaryIds(cluster.getPartitions());
		int colon = scan.cursor().indexOf(':');
		String first = servers.isEmpty() ? null : servers.first();
		String server = (colon < 0) ? first : scan.cursor().substring(0, colon);
		if (server == null || !servers.contains(server)) {
			return CompletableFuture.failedFuture(new NodeUnavailableException(
					"the scan cannot continue, because its server has left the cluster", null));
		}
		String cursor = (colon < 0) ? ScanPage.START : scan.cursor().substring(colon + 1);
		return cluster.getConnectionAsync(server)
			.thenCompose((one) -> one.async().scan(RedisScan.cursor(cursor), RedisScan.arguments(scan)))
			.thenApply((found) -> page(server, servers.higher(server), found, RedisScan.keys(found, scan)));
	}

	private static ScanPage page(String server, @Nullable String next, KeyScanCursor<byte[]> found, List<byte[]> keys) {
		if (!found.isFinished()) {
			return new ScanPage(server + ":" + found.getCursor(), keys);
		}
		return new ScanPage((next != null) ? next + ":0" : ScanPage.END, keys);
	}

	static NavigableSet<String> primaryIds(Partitions cluster) {
		NavigableSet<String> servers = new TreeSet<>();
		for (RedisClusterNode server : cluster) {
			// A failed primary stays listed as one after its replica has taken its slots.
			boolean replaced = server.is(NodeFlag.FAIL) && server.hasNoSlots();
			if (server.getRole().isUpstream() && !replaced) {
				servers.add(server.getNodeId());
			}
		}
		return servers;
	}

}

package dev.sm.internal.storage.redis;

import io.lettuce.core.cluster.models.partitions.ClusterPartitionParser;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ClusterScanTests {

	/**
	 * A failed primary that still has its slots must fail the scan, or keys are missed.
	 */
	@Test
	void scanSkipsOnlyReplicasAndFailedPrimariesThatWereReplaced() {
		String clusterNodes = """
				healthy 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-8000
				replica 127.0.0.1:7001@17001 slave healthy 0 0 1 connected
				replaced 127.0.0.1:7002@17002 master,fail - 1 1 2 disconnected
				failed 127.0.0.1:7003@17003 master,fail - 1 1 3 disconnected 8001-16383
				importing 127.0.0.1:7004@17004 master - 0 0 4 connected
				""";
		assertThat(ClusterScan.primaryIds(ClusterPartitionParser.parse(clusterNodes))).containsExactly("failed",
				"healthy", "importing");
	}

}

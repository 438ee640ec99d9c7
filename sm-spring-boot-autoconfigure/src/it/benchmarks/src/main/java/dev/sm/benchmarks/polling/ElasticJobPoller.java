package dev.sm.benchmarks.polling;

import org.apache.shardingsphere.elasticjob.api.JobConfiguration;
import org.apache.shardingsphere.elasticjob.api.ShardingContext;
import org.apache.shardingsphere.elasticjob.lite.api.bootstrap.impl.ScheduleJobBootstrap;
import org.apache.shardingsphere.elasticjob.reg.zookeeper.ZookeeperConfiguration;
import org.apache.shardingsphere.elasticjob.reg.zookeeper.ZookeeperRegistryCenter;
import org.apache.shardingsphere.elasticjob.simple.job.SimpleJob;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;

class ElasticJobPoller implements SimpleJob {

	private final Devices devices;

	ElasticJobPoller(Devices devices) {
		this.devices = devices;
	}

	@Override
	public void execute(ShardingContext context) {
		this.devices.ids(context.getShardingTotalCount(), context.getShardingItem()).forEach(this.devices::poll);
	}

	@Bean(initMethod = "schedule", destroyMethod = "shutdown")
	ScheduleJobBootstrap job(ZookeeperRegistryCenter registry) {
		return new ScheduleJobBootstrap(registry, this,
				JobConfiguration.newBuilder("poll", 30).cron("0/5 * * * * ?").build());
	}

	@Bean(initMethod = "init", destroyMethod = "close")
	static ZookeeperRegistryCenter registry(@Value("${zookeeper}") String servers) {
		return new ZookeeperRegistryCenter(new ZookeeperConfiguration(servers, "poller"));
	}

}

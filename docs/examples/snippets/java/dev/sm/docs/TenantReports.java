package dev.sm.docs;

import java.util.List;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.ShardSpec;

import org.springframework.jdbc.core.simple.JdbcClient;

// tag::schedules[]
@ShardHandler("tenants")
class TenantReports {

	private final JdbcClient jdbc;

	TenantReports(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	@ShardIds
	List<ShardSpec> tenants() {
		return this.jdbc.sql("select id, schedule from tenant")
			.query((row, number) -> ShardSpec.builder(row.getString(1)).task(row.getString(2)).build())
			.list();
	}

	@ShardScheduled(name = "report", cron = "0 0 6 * * *", shardSchedule = "task()")
	void report(long tenant, JobRun run) {
		// runs by the tenant's schedule, or at six if that is null
	}

}
// end::schedules[]

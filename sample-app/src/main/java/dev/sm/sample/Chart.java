package dev.sm.sample;

import java.util.List;

import dev.sm.cache.ShardedTemplate;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;

import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The ten largest counts, computed by two jobs, so that a request asks no owner. */
@RestController
@Profile("demo")
class Chart {

	private static final int SIZE = 10;

	private final CountShards shards;

	private final Summaries summaries;

	private final ShardedTemplate cache;

	Chart(CountShards shards, Summaries summaries, ShardedTemplate cache) {
		this.shards = shards;
		this.summaries = summaries;
		this.cache = cache;
	}

	// takes a shard: runs for each shard, on its owner
	@ShardScheduled(name = "rank-names", fixedDelayString = "2s")
	void rank(Shard shard) throws InterruptedException {
		Thread.sleep(400); // stands for slow work, which the console shows as running
		this.cache.fencedBy(shard).set("chart:" + shard.id(), this.shards.of(shard.id()).summary(SIZE));
	}

	// takes no shard: runs once among all instances
	@ShardScheduled(name = "update-chart", fixedDelayString = "3s")
	void update(JobRun run) {
		List<String> keys = this.summaries.shardIds().stream().map((id) -> "chart:" + id).toList();
		Summary all = Summary.merge(this.cache.multiGet(keys, Summary.class).values(), SIZE);
		this.cache.fencedBy(run.shard()).set("chart", all);
	}

	@GetMapping("/chart")
	List<NamedCount> chart() {
		Summary all = this.cache.get("chart", Summary.class);
		return (all != null) ? all.top() : List.of();
	}

}

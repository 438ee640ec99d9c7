package dev.sm.sample;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;

import dev.sm.cache.CacheCodec;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.io.ApplicationResourceLoader;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.stereotype.Component;

/**
 * Imports on start and tells what there is.
 */
@Component
class StartupImport implements ApplicationRunner {

	private static final Logger logger = LoggerFactory.getLogger(StartupImport.class);

	private static final Duration OWNER_WAIT = Duration.ofSeconds(2);

	private final SampleProperties properties;

	private final Importer importer;

	private final Summaries summaries;

	private final ShardManager manager;

	private final CacheCodec codec;

	StartupImport(SampleProperties properties, Importer importer, Summaries summaries, ShardManager manager,
			CacheCodec codec) {
		this.properties = properties;
		this.importer = importer;
		this.summaries = summaries;
		this.manager = manager;
		this.codec = codec;
	}

	@Override
	public void run(ApplicationArguments args) throws IOException, InterruptedException {
		if (this.properties.source().equals("none")) {
			return;
		}
		Resource source = ApplicationResourceLoader.get(new DefaultResourceLoader(), true)
			.getResource(this.properties.source());
		// Jackson's first value is slow, so write it while the shards get their owners
		this.codec.encode(Count.ZERO);
		awaitOwners();
		logger.info("Importing {}", source.getDescription());
		try (InputStream lines = source.getInputStream()) {
			Importer.Result result = this.importer.importLines(lines);
			logger.info("Imported {} lines with a total of {}, {} rejected", result.lines(), result.total(),
					result.rejected().size());
		}
		Summary summary = this.summaries.everywhere(10);
		logger.info("The ten largest of {} names:", summary.names());
		summary.top().forEach((count) -> logger.info("  {} {}", String.format("%,15d", count.count()), count.name()));
		logger.info("{} names with a total of {}{}", summary.names(), summary.total(),
				this.summaries.isComplete(summary) ? "" : " (some shards are not counted)");
	}

	/**
	 * Waits briefly until every shard has an owner. Before that, lines would go through
	 * HTTP even to this instance.
	 */
	private void awaitOwners() throws InterruptedException {
		long start = System.nanoTime();
		while (!allOwned() && System.nanoTime() - start < OWNER_WAIT.toNanos()) {
			Thread.sleep(10);
		}
	}

	private boolean allOwned() {
		List<ShardInfo> shards = this.manager.describe().shards();
		return !shards.isEmpty() && shards.stream().allMatch((shard) -> shard.state() == ShardState.HELD);
	}

}

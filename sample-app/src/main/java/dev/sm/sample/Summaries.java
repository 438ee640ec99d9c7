package dev.sm.sample;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.stereotype.Service;
import org.springframework.web.client.RestClientException;

/**
 * Gathers from all owners what no single one knows.
 */
@Service
class Summaries {

	private static final Logger logger = LoggerFactory.getLogger(Summaries.class);

	private final CountShards shards;

	private final ShardManager manager;

	private final ShardRouter router;

	private final Instances instances;

	Summaries(CountShards shards, ShardManager manager, ShardRouter router, Instances instances) {
		this.shards = shards;
		this.manager = manager;
		this.router = router;
		this.instances = instances;
	}

	/** Leaves out the shards of an owner that does not answer. */
	Summary everywhere(int top) {
		Summary here = this.shards.summary(top);
		List<Summary> summaries = new ArrayList<>(List.of(here));
		List<URI> others = shardIds().stream()
			.filter((shardId) -> !here.shards().contains(shardId))
			.flatMap((shardId) -> this.router.ownerOf(shardId).stream())
			.map(ShardOwner::address)
			.filter(Objects::nonNull)
			.distinct()
			.toList();
		for (URI other : others) {
			try {
				summaries.add(this.instances.summary(other, top));
			}
			catch (RestClientException ex) {
				logger.warn("No summary from {}: {}", other, ex.getMessage());
			}
		}
		return Summary.merge(summaries, top);
	}

	boolean isComplete(Summary summary) {
		return summary.shards().containsAll(shardIds());
	}

	List<String> shardIds() {
		return this.manager.describe().shards().stream().map(ShardInfo::id).toList();
	}

}

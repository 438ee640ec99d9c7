package dev.sm.internal.state;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Downloads of states from other instances, one for each shard. A download resumes where
 * an earlier one of the same state ended. Thread-safe for different shards.
 */
final class StateDownloads {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	/**
	 * The number of refused connections after which the last owner counts as stopped: an
	 * instance closes its port last.
	 */
	private static final int MAX_REFUSALS = 10;

	/**
	 * The same for an owner that was unreachable before, and needs time to save the
	 * state.
	 */
	private static final int MAX_REFUSALS_IF_BLOCKED = 40;

	/**
	 * The time for which an instance may be unreachable before its states count as lost.
	 */
	private static final Duration UNREACHABLE_TIMEOUT = Duration.ofMinutes(2);

	private final StateClient client;

	private final StateRepository repository;

	private final StateReport report;

	private final Map<List<String>, Download> downloads = new ConcurrentHashMap<>();

	StateDownloads(StateClient client, StateRepository repository, StateReport report) {
		this.client = client;
		this.repository = repository;
		this.report = report;
	}

	/** Downloads a state. Returns {@code null} if its source no longer serves it. */
	@Nullable StateBuffer fetch(Shard shard, StateReference reference) throws IOException, InterruptedException {
		StateBuffer state = resume(shard, reference);
		int refusals = (this.repository.hasStore() && this.report.isBlocked(shard)) ? MAX_REFUSALS_IF_BLOCKED
				: MAX_REFUSALS;
		int refused = 0;
		Instant heard = reference.since();
		while (state.length() < reference.length() && !state.isDeleted()) {
			try {
				if (reference.source() == null || !this.client.read(reference, state)) {
					return null;
				}
				heard = Instant.now();
			}
			catch (IOException ex) {
				refused = (ex instanceof ConnectException) ? refused + 1 : 0;
				if (refused == refusals || heard.plus(UNREACHABLE_TIMEOUT).isBefore(Instant.now())
						|| this.repository.has(shard, reference.checksum())) {
					return null;
				}
				logger.atLevel((refused > 1) ? Level.DEBUG : Level.INFO)
					.log("The state of shard '{}' is incomplete ({} of {}). Retrying: {}", shard.id(), state.length(),
							reference, ex.toString());
				Thread.sleep(ShardStates.RETRY_DELAY.toMillis());
			}
		}
		if (!state.checksum().equals(reference.checksum())) {
			forget(shard);
			throw new IOException("the state of shard '" + shard.id() + "' has a wrong checksum");
		}
		return state;
	}

	private StateBuffer resume(Shard shard, StateReference reference) {
		Download download = this.downloads.get(ShardStates.key(shard));
		if (download == null || !download.secret().equals(reference.secret())) {
			download = new Download(reference.secret(), new StateBuffer());
			forget(shard);
			this.downloads.put(ShardStates.key(shard), download);
		}
		return download.state();
	}

	/** Leaves a complete download to the caller. */
	void release(Shard shard) {
		this.downloads.remove(ShardStates.key(shard));
	}

	/** Deletes what was downloaded for a shard. */
	void forget(Shard shard) {
		Download download = this.downloads.remove(ShardStates.key(shard));
		if (download != null) {
			download.state().delete();
		}
	}

	/** State that this instance has received, complete or in part. */
	private record Download(StateSecret secret, StateBuffer state) {
	}

}

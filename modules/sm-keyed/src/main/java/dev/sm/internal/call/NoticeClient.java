package dev.sm.internal.call;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends notices, which are one-way hints of one line, to the owners of shards. At most
 * one request to each owner is under way, and the next one carries all notices that have
 * been queued meanwhile, without duplicates. Thread-safe.
 */
final class NoticeClient implements Notifier {

	/** The target of a request whose body has one notice on each line. */
	static final String TARGET = "notices";

	private static final Logger logger = LoggerFactory.getLogger(NoticeClient.class);

	/** How many notices are queued for one owner. Further ones are dropped. */
	private static final int MAX_WAITING = 1000;

	/**
	 * The unsent notices for each owner. An owner has an entry, even an empty one,
	 * exactly as long as a thread is sending to it. Guarded by this.
	 */
	private final Map<Peer, Set<String>> waiting = new HashMap<>();

	private final Owners owners;

	private final Executor threads;

	NoticeClient(Owners owners, Executor threads) {
		this.owners = owners;
		this.threads = threads;
	}

	@Override
	public void notifyOwner(String service, String shardId, String notice) {
		Peer owner = this.owners.ownerOf(service, shardId);
		try {
			if (owner != null && add(owner, notice)) {
				this.threads.execute(() -> send(owner));
			}
		}
		catch (RejectedExecutionException ex) {
			logger.debug("A notice was not sent, because this instance stops", ex);
		}
	}

	/** Queues a notice, and returns whether a sending thread must be started. */
	private synchronized boolean add(Peer owner, String notice) {
		boolean first = !this.waiting.containsKey(owner);
		Set<String> notices = this.waiting.computeIfAbsent(owner, (same) -> new LinkedHashSet<>());
		if (notices.size() < MAX_WAITING) {
			notices.add(notice);
		}
		return first;
	}

	private void send(Peer owner) {
		for (Set<String> notices = take(owner); !notices.isEmpty(); notices = take(owner)) {
			try {
				owner.exchange(
						new Request(TARGET, Map.of(), String.join("\n", notices).getBytes(StandardCharsets.UTF_8)));
			}
			catch (IOException | RuntimeException ex) {
				logger.debug("Notices did not reach {}", owner, ex);
			}
		}
	}

	/**
	 * Removes and returns an owner's queued notices. If there are none, it removes the
	 * owner's entry too, and the sending thread must end.
	 */
	private synchronized Set<String> take(Peer owner) {
		Set<String> notices = Objects.requireNonNull(this.waiting.remove(owner));
		if (!notices.isEmpty()) {
			this.waiting.put(owner, new LinkedHashSet<>());
		}
		return notices;
	}

}

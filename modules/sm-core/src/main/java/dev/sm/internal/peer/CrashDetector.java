package dev.sm.internal.peer;

import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.EventLoop;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches a few other instances, and reports those whose process has ended. It keeps a
 * {@linkplain Lifelines lifeline} to each: an idle connection that the peer's kernel
 * closes when the process ends. One watcher's report is enough for all instances, because
 * an ended process stays ended. Only its event loop may call it.
 */
final class CrashDetector {

	private static final Logger logger = LoggerFactory.getLogger(CrashDetector.class);

	/** How many peers one instance watches at most, however large the cluster is. */
	private static final int MAX_WATCHED = 3;

	private final EventLoop loop;

	private final Executor threads;

	private final Consumer<RemotePeer> crashListener;

	/**
	 * The peers to which no new lifeline is opened: they have one, theirs has shown their
	 * end, or a proxy in between makes one impossible.
	 */
	private final Set<RemotePeer> connected = new HashSet<>();

	/**
	 * The peers that this instance is to watch. Each lifeline's thread reads it too, and
	 * ends once its peer is no longer in it.
	 */
	private volatile Set<RemotePeer> watched = Set.of();

	/**
	 * @param threads gives each lifeline a thread that waits for its end
	 * @param crashListener is called on the loop with each peer whose process has ended
	 */
	CrashDetector(EventLoop loop, Executor threads, Consumer<RemotePeer> crashListener) {
		this.loop = loop;
		this.threads = threads;
		this.crashListener = crashListener;
	}

	/**
	 * Chooses the peers to watch: the next few after this instance on a ring of the
	 * sorted session ids. All instances compute the same ring, so each one is watched by
	 * as many as it watches.
	 * @param peers the other instances by their sessions
	 * @return the sessions of the chosen ones
	 */
	Set<String> chooseWatched(String session, Map<String, RemotePeer> peers) {
		Set<String> chosen = peers.keySet()
			.stream()
			.sorted(Comparator.comparing((String other) -> other.compareTo(session) < 0)
				.thenComparing((other) -> other))
			.limit(MAX_WATCHED)
			.collect(Collectors.toSet());
		this.watched = chosen.stream().map(peers::get).collect(Collectors.toSet());
		this.connected.retainAll(peers.values());
		return chosen;
	}

	/** Opens a lifeline to a peer that has answered a ping, if it needs one. */
	void onProbeAnswered(RemotePeer peer) {
		if (this.watched.contains(peer) && this.connected.add(peer)) {
			this.threads.execute(() -> watch(peer));
		}
	}

	private void watch(RemotePeer peer) {
		try {
			if (!peer.awaitProcessExit(() -> this.watched.contains(peer))) {
				logger.info("A proxy or a port mapping lies between this instance and {}. "
						+ "A crash of that instance is therefore noticed only when its session expires", peer);
				return;
			}
		}
		catch (IOException | RuntimeException | Error ex) {
			// A reset or a timeout does not prove that the process has ended. Open a new
			// lifeline when the peer next answers a probe.
			this.loop.execute(() -> this.connected.remove(peer));
			return;
		}
		// Guarantee O1: a false crash report would give the peer's shards a second owner.
		// The lifeline was closed with a FIN, but a transparent proxy could have sent
		// that. So ping the peer, and report a crash only if it does not respond in time.
		CompletableFuture<Boolean> alive = CompletableFuture.supplyAsync(() -> peer.ping() == null, this.threads);
		this.loop.later(PeerDirectory.CRASH_CONFIRMATION_TIMEOUT.toNanos(), () -> {
			if (!alive.getNow(false)) {
				this.crashListener.accept(peer);
			}
		});
	}

}

package dev.sm.internal.call.network;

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
 * Watches the {@linkplain Lifelines lifelines} of a few other instances, and reports
 * those whose process has ended. One report is enough for all instances, because an ended
 * process stays ended. Only its event loop may call it.
 */
final class CrashDetector {

	private static final Logger logger = LoggerFactory.getLogger(CrashDetector.class);

	/** Limits the lifelines of an instance, however large the cluster is. */
	private static final int MAX_WATCHED = 3;

	private final EventLoop loop;

	private final Executor threads;

	private final Consumer<RemotePeer> crashes;

	/** The peers that have a lifeline, and those that can have none. */
	private final Set<RemotePeer> connected = new HashSet<>();

	/** Also read by the threads of the lifelines, which end if their peer is not here. */
	private volatile Set<RemotePeer> watched = Set.of();

	/**
	 * @param threads gives each lifeline a thread that waits for its end
	 * @param crashes is called on the loop
	 */
	CrashDetector(EventLoop loop, Executor threads, Consumer<RemotePeer> crashes) {
		this.loop = loop;
		this.threads = threads;
		this.crashes = crashes;
	}

	/**
	 * Chooses the peers to watch: those whose sessions follow this instance's own on a
	 * ring. All instances see the same ring, so each has as many watchers as it watches.
	 * @param peers the other instances by their sessions
	 * @return the sessions of the chosen ones
	 */
	Set<String> choose(String session, Map<String, RemotePeer> peers) {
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
	void answered(RemotePeer peer) {
		if (this.watched.contains(peer) && this.connected.add(peer)) {
			this.threads.execute(() -> watch(peer));
		}
	}

	private void watch(RemotePeer peer) {
		try {
			if (!peer.awaitEnd(() -> this.watched.contains(peer))) {
				logger.info("A proxy or a port mapping lies between this instance and {}. "
						+ "So a crash of that one is noticed only when its session expires", peer);
				return;
			}
		}
		catch (IOException | RuntimeException | Error ex) {
			// This proves nothing. The next answer to a ping opens a new lifeline.
			this.loop.execute(() -> this.connected.remove(peer));
			return;
		}
		// a proxy that keeps addresses and ports can forge the FIN, so ask once more
		CompletableFuture<Boolean> alive = CompletableFuture.supplyAsync(() -> peer.ping() == null, this.threads);
		this.loop.later(Network.CRASH_CONFIRMATION.toNanos(), () -> {
			if (!alive.getNow(false)) {
				this.crashes.accept(peer);
			}
		});
	}

}

package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.keyed.ErasedKey;
import dev.sm.internal.message.table.NewMessage;
import dev.sm.internal.message.table.StoredMessage;
import org.jspecify.annotations.Nullable;

/**
 * Stops the deliveries of a key that is being erased, in all inboxes of one instance.
 * Deleting the key's rows is not enough, because some may have been read already, and a
 * listener may be running. Thread-safe.
 */
final class DeliveryGate {

	/**
	 * How long an erasure waits for listeners that have no transaction. The wait must
	 * end, because they may in turn be waiting for a lock of the erasing transaction.
	 */
	static final Duration LISTENER_TIMEOUT = Duration.ofSeconds(5);

	/** How long a worker waits for an erasure before it reads its rows again. */
	private static final Duration ERASURE_TIMEOUT = Duration.ofMillis(200);

	private final Set<Delivery> deliveries = ConcurrentHashMap.newKeySet();

	private final Set<Closure> closures = ConcurrentHashMap.newKeySet();

	/**
	 * The {@link System#nanoTime()} at which a key was last erased, if it was. Many keys
	 * share an element, which costs the others only a second read.
	 */
	private final AtomicReferenceArray<@Nullable Long> erasedAtNanos = new AtomicReferenceArray<>(1024);

	private final Duration listenerTimeout;

	DeliveryGate(Duration listenerTimeout) {
		this.listenerTimeout = listenerTimeout;
	}

	/**
	 * Runs the delivery of some rows.
	 * @throws SupersededException if the key of one of them has been erased since it was
	 * read, or is being erased
	 */
	void run(List<StoredMessage> rows, boolean transactional, Runnable work) {
		Delivery delivery = new Delivery(rows, transactional);
		// Register first, so that either this delivery sees a closure or that sees it.
		this.deliveries.add(delivery);
		try {
			for (Closure closure : this.closures) {
				if (delivery.isFor(closure.hash) && !closure.thread.equals(delivery.thread)) {
					delivery.ended.complete(true);
					Futures.await(closure.ended, ERASURE_TIMEOUT);
					throw new SupersededException();
				}
			}
			if (rows.stream().anyMatch(this::wasReadBeforeErasure)) {
				throw new SupersededException();
			}
			ErasedKey.guard(() -> delivery.erased, work);
		}
		catch (RuntimeException ex) {
			throw delivery.erased ? new SupersededException() : ex;
		}
		finally {
			this.deliveries.remove(delivery);
			delivery.ended.complete(true);
		}
	}

	private boolean wasReadBeforeErasure(StoredMessage row) {
		Long erasedAt = this.erasedAtNanos.get(indexOf(row.hash()));
		return erasedAt != null && row.readAtNanos() - erasedAt < 0;
	}

	private int indexOf(String hash) {
		return Math.floorMod(hash.hashCode(), this.erasedAtNanos.length());
	}

	/**
	 * Lets no further delivery of a key begin, and keeps the running ones from writing.
	 * It first gives listeners without a transaction some time to return, because nobody
	 * could undo what they write with their own SQL.
	 */
	Closure close(String hash) {
		Closure closure = new Closure(hash);
		this.closures.add(closure);
		List<Delivery> others = new ArrayList<>();
		for (Delivery delivery : this.deliveries) {
			if (delivery.thread.equals(closure.thread)) {
				delivery.rows.forEach((row) -> closure.keptIds.add(row.id()));
			}
			else if (delivery.isFor(hash)) {
				others.add(delivery);
			}
		}
		Futures.await(
				Futures.all(others.stream().filter((each) -> !each.transactional).map((each) -> each.ended).toList()),
				this.listenerTimeout);
		others.forEach((each) -> each.erased = true);
		return closure;
	}

	/** Records messages that this thread has written after it has erased their key. */
	void recordWritten(List<NewMessage> messages) {
		for (Closure closure : this.closures) {
			if (closure.thread.equals(Thread.currentThread())) {
				messages.stream()
					.filter((message) -> message.to().hash().equals(closure.hash))
					.forEach((message) -> closure.keptIds.add(message.id()));
			}
		}
	}

	/** The time in which one key has no deliveries. */
	final class Closure {

		private final Thread thread = Thread.currentThread();

		private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

		private final List<String> keptIds = new ArrayList<>();

		private final String hash;

		private Closure(String hash) {
			this.hash = hash;
		}

		/**
		 * Returns the ids of the rows that the erasure must leave alone: those that its
		 * thread has sent since, and those that its thread is delivering. That delivery
		 * would roll back if it missed them.
		 */
		List<String> keptIds() {
			return this.keptIds;
		}

		/** Lets the key have deliveries again, of rows that are read from now on. */
		void end() {
			DeliveryGate gate = DeliveryGate.this;
			gate.erasedAtNanos.updateAndGet(indexOf(this.hash), (earlier) -> System.nanoTime());
			gate.closures.remove(this);
			this.ended.complete(true);
		}

	}

	private static final class Delivery {

		private final Thread thread = Thread.currentThread();

		private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

		private final List<StoredMessage> rows;

		private final boolean transactional;

		private volatile boolean erased;

		Delivery(List<StoredMessage> rows, boolean transactional) {
			this.rows = rows;
			this.transactional = transactional;
		}

		boolean isFor(String hash) {
			return this.rows.stream().anyMatch((row) -> row.hash().equals(hash));
		}

	}

}

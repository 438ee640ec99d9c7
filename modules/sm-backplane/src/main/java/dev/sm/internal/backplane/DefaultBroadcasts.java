package dev.sm.internal.backplane;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.backplane.Broadcasts;
import dev.sm.backplane.Topic;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.json.ValueCodec;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

/** Adds JSON and transactions to the {@link Backplane}. Thread-safe. */
public final class DefaultBroadcasts implements Broadcasts {

	private static final int MAX_NAME_LENGTH = 200;

	private static final Duration LIST_TIMEOUT = Duration.ofSeconds(2);

	private final Backplane backplane;

	private final ValueMapper mapper;

	private final Supplier<CompletionStage<Map<String, String>>> senders;

	private final AtomicBoolean subscribed = new AtomicBoolean();

	/**
	 * @param senders reads the names of the running instances, by their ids
	 */
	public DefaultBroadcasts(Backplane backplane, ValueMapper mapper,
			Supplier<CompletionStage<Map<String, String>>> senders) {
		this.backplane = backplane;
		this.mapper = mapper;
		this.senders = senders;
	}

	@Override
	@SuppressWarnings("unchecked") // Class.cast would refuse a primitive type
	public <M> Topic<M> topic(String name, Class<M> type, Consumer<M> listener, Runnable onGap) {
		Assert.isTrue(!name.isEmpty() && name.length() <= MAX_NAME_LENGTH && !name.startsWith("sm."),
				() -> "A topic is named '" + name + "'. Use 1 to " + MAX_NAME_LENGTH
						+ " characters that do not begin with 'sm.'");
		Assert.notNull(listener, "'listener' must not be null");
		Assert.notNull(onGap, "'onGap' must not be null");
		if (!this.subscribed.getAndSet(true)) {
			// A constructor subscribes long before this instance joins the others.
			Futures.await(this.senders.get().thenAccept(this.backplane::expect).toCompletableFuture(), LIST_TIMEOUT);
		}
		ValueCodec codec = new ValueCodec(this.mapper, type, Usage.REQUEST, "The topic '" + name + "'");
		this.backplane.subscribe(name, (json) -> listener.accept((M) codec.read(json)), onGap);
		return (message) -> publish(name,
				codec.copy(Objects.requireNonNull(message, "'message' must not be null")).json());
	}

	private void publish(String topic, byte[] json) {
		Assert.state(!this.backplane.hasLeftOthers(), () -> "A message on the topic '" + topic
				+ "' cannot reach the other instances, because this one has stopped. Finish such work before beans are destroyed, for example in a ThreadPoolTaskExecutor bean");
		if (TransactionSynchronizationManager.isSynchronizationActive()
				&& TransactionSynchronizationManager.isActualTransactionActive()) {
			Backplane.checkSize(topic, json);
			this.backplane.reserve();
			TransactionSynchronizationManager.registerSynchronization(new PendingMessage(topic, json));
		}
		else {
			this.backplane.publish(topic, json);
		}
	}

	/**
	 * Tells this thread's messages that their transaction is about to send its commit.
	 */
	static void onCommit() {
		if (TransactionSynchronizationManager.isSynchronizationActive()) {
			for (TransactionSynchronization each : TransactionSynchronizationManager.getSynchronizations()) {
				if (each instanceof PendingMessage message) {
					message.mayHaveCommitted = true;
				}
			}
		}
	}

	/** A message that waits for the end of its transaction. */
	private final class PendingMessage implements TransactionSynchronization {

		private final String topic;

		private final byte[] json;

		/** The savepoints after this message. A rollback to any other one undoes it. */
		private final List<Object> laterSavepoints = new ArrayList<>();

		private boolean rolledBack;

		/** Is true at first, because JPA's flush can publish inside the commit. */
		private boolean mayHaveCommitted = true;

		PendingMessage(String topic, byte[] json) {
			this.topic = topic;
			this.json = json;
		}

		/**
		 * Comes after evictions, so that a listener finds no old value in a cache, and
		 * before the application's own callbacks, whose messages must not overtake it.
		 */
		@Override
		public int getOrder() {
			return HIGHEST_PRECEDENCE + 1;
		}

		@Override
		public void savepoint(Object savepoint) {
			this.laterSavepoints.add(savepoint);
		}

		@Override
		public void savepointRollback(Object savepoint) {
			this.rolledBack |= !this.laterSavepoints.contains(savepoint);
		}

		/** If a commit follows, {@link #onCommit()} says so next. */
		@Override
		public void beforeCompletion() {
			this.mayHaveCommitted = false;
		}

		/** Spring would skip {@code afterCommit} if another callback threw first. */
		@Override
		public void afterCompletion(int status) {
			try {
				// With JPA, Spring reports each failed commit as a rollback, even if only
				// the database's answer was lost.
				this.rolledBack |= status == STATUS_ROLLED_BACK && !this.mayHaveCommitted;
				// Guarantee B1: a message from a transaction that has rolled back would
				// announce a change that never happened.
				if (!this.rolledBack) {
					// if the outcome is unknown, the empty message reports a gap
					DefaultBroadcasts.this.backplane.publish(this.topic,
							(status == STATUS_COMMITTED) ? this.json : new byte[0]);
				}
			}
			finally {
				DefaultBroadcasts.this.backplane.release();
			}
		}

	}

}

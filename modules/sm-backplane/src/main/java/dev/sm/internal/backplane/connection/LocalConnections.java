package dev.sm.internal.backplane.connection;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

import dev.sm.backplane.ClientConnection;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

import org.springframework.util.function.ThrowingConsumer;

/**
 * The client connections of this instance, with the commands that are waiting to be
 * written or for the client's response. A connection uses a thread only while it has
 * commands to write.
 */
final class LocalConnections implements Holder {

	private final Object lock;

	private final LongSupplier clockNanos;

	private final Executor writers;

	private final Consumer<String> onChange;

	/** The open connections of each key, oldest first. */
	private final Map<String, List<Connection>> byKey = new HashMap<>();

	/** The connections that have unfinished commands. */
	private final Set<Connection> busy = new LinkedHashSet<>();

	private long lastNumber;

	private int count;

	/**
	 * @param onChange called with the key of each connection that opens or closes
	 */
	LocalConnections(Object lock, LongSupplier clockNanos, Executor writers, Consumer<String> onChange) {
		this.lock = lock;
		this.clockNanos = clockNanos;
		this.writers = writers;
		this.onChange = onChange;
	}

	ClientConnection open(String key, ThrowingConsumer<ClientCommand> socket) {
		Connection connection = new Connection(key, new Location(++this.lastNumber, this.clockNanos.getAsLong()),
				socket);
		this.byKey.computeIfAbsent(key, (same) -> new ArrayList<>(1)).add(connection);
		this.count++;
		this.onChange.accept(key);
		return connection;
	}

	private void remove(Connection connection) {
		List<Connection> open = this.byKey.get(connection.key);
		if (open != null && open.remove(connection)) {
			if (open.isEmpty()) {
				this.byKey.remove(connection.key);
			}
			this.count--;
			this.onChange.accept(connection.key);
		}
	}

	Set<String> keys() {
		return this.byKey.keySet();
	}

	int count() {
		return this.count;
	}

	private @Nullable Connection newest(String key) {
		List<Connection> open = this.byKey.get(key);
		return (open != null) ? open.get(open.size() - 1) : null;
	}

	@Override
	public Location locate(String key) {
		Connection connection = newest(key);
		return (connection != null) ? connection.location : Location.NONE;
	}

	@Override
	public void submit(Attempt attempt, Consumer<Result> caller) {
		Connection connection = newest(attempt.command().key());
		if (connection != null && connection.location.connection() == attempt.connection()) {
			connection.add(new Delivery(attempt, caller));
		}
		else {
			caller.accept(attempt.result(Result.Status.MISDIRECTED, ""));
		}
	}

	/** Fails the commands whose deadline is at or before the given time. */
	void expire(long cutoffNanos, String reason) {
		List.copyOf(this.busy).forEach((connection) -> connection.expire(cutoffNanos, reason));
	}

	private final class Connection implements ClientConnection {

		private final String key;

		private final Location location;

		private final ThrowingConsumer<ClientCommand> socket;

		private final Set<Delivery> unfinished = new LinkedHashSet<>(2);

		/** The unfinished commands whose write has not begun. */
		private final Set<Delivery> queue = new LinkedHashSet<>(2);

		/**
		 * The unfinished commands that expect a response from the client, by their ids.
		 */
		private final Map<String, Delivery> asked = new HashMap<>(2);

		private long backlog;

		private boolean hasWriter;

		Connection(String key, Location location, ThrowingConsumer<ClientCommand> socket) {
			this.key = key;
			this.location = location;
			this.socket = socket;
		}

		void add(Delivery delivery) {
			String id = delivery.command.id();
			if (id != null && this.asked.containsKey(id)) {
				// A caller may retry a command that has timed out before the periodic
				// check has expired it. Expire the old command now, so that its id is
				// free.
				expire(LocalConnections.this.clockNanos.getAsLong(), "its time is up");
			}
			if (this.backlog + delivery.command.size() > ClientCommand.MAX_BACKLOG) {
				delivery.report(Result.Status.REFUSED, "its client has too many unfinished commands");
				return;
			}
			if (id != null && this.asked.putIfAbsent(id, delivery) != null) {
				delivery.report(Result.Status.REFUSED, "another command with the same id waits for its answer");
				return;
			}
			this.backlog += delivery.command.size();
			this.unfinished.add(delivery);
			this.queue.add(delivery);
			LocalConnections.this.busy.add(this);
			if (!this.hasWriter) {
				this.hasWriter = true;
				LocalConnections.this.writers.execute(this::writeAll);
			}
		}

		private void writeAll() {
			for (Delivery delivery = takeNextToWrite(); delivery != null; delivery = takeNextToWrite()) {
				try {
					this.socket.acceptWithException(delivery.command);
					if (delivery.command.id() == null) {
						finish(delivery, Result.Status.SUCCESS, "");
					}
				}
				catch (Exception | Error ex) {
					finish(delivery, Result.Status.UNKNOWN, "its write has failed (" + Futures.reason(ex) + ")");
				}
			}
		}

		private @Nullable Delivery takeNextToWrite() {
			synchronized (LocalConnections.this.lock) {
				while (!this.queue.isEmpty()) {
					// Guarantee B4: a command leaves the queue before its write begins,
					// so it is never written twice, and never reported as unwritten
					// afterwards.
					Delivery first = this.queue.iterator().next();
					this.queue.remove(first);
					if (LocalConnections.this.clockNanos.getAsLong() < first.command.deadlineNanos()) {
						return first;
					}
					finish(first, Result.Status.REFUSED, "its time is up");
				}
				this.hasWriter = false;
				return null;
			}
		}

		@Override
		public void answer(@Nullable String id, String text) {
			synchronized (LocalConnections.this.lock) {
				Delivery delivery = this.asked.get(id);
				if (delivery == null || this.queue.contains(delivery)) {
					return;
				}
				if (text.length() > ClientCommand.MAX_TEXT_LENGTH) {
					finish(delivery, Result.Status.UNKNOWN, "its answer has " + text.length()
							+ " characters, and the limit is " + ClientCommand.MAX_TEXT_LENGTH);
				}
				else {
					finish(delivery, Result.Status.SUCCESS, text);
				}
			}
		}

		@Override
		public void close() {
			synchronized (LocalConnections.this.lock) {
				remove(this);
				List.copyOf(this.queue).forEach((each) -> finish(each, Result.Status.MISDIRECTED, ""));
				List.copyOf(this.asked.values())
					.forEach((each) -> finish(each, Result.Status.UNKNOWN, "its connection has closed"));
			}
		}

		void expire(long cutoffNanos, String reason) {
			for (Delivery each : List.copyOf(this.unfinished)) {
				if (each.command.deadlineNanos() <= cutoffNanos) {
					finish(each, this.queue.contains(each) ? Result.Status.REFUSED : Result.Status.UNKNOWN, reason);
				}
			}
		}

		private void finish(Delivery delivery, Result.Status status, String text) {
			synchronized (LocalConnections.this.lock) {
				if (this.unfinished.remove(delivery)) {
					// Guarantee B4: a command that is reported as not written must not be
					// written later.
					this.queue.remove(delivery);
					this.asked.remove(delivery.command.id());
					this.backlog -= delivery.command.size();
					if (this.unfinished.isEmpty()) {
						LocalConnections.this.busy.remove(this);
					}
					delivery.report(status, text);
				}
			}
		}

	}

	private static final class Delivery {

		private final Attempt attempt;

		private final ClientCommand command;

		private final Consumer<Result> caller;

		Delivery(Attempt attempt, Consumer<Result> caller) {
			this.attempt = attempt;
			this.command = attempt.command();
			this.caller = caller;
		}

		void report(Result.Status status, String text) {
			this.caller.accept(this.attempt.result(status, text));
		}

	}

}

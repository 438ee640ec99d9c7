package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Resending;
import dev.sm.storage.KeyCommand;
import dev.sm.storage.KeyTracking;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeUnavailableException;
import dev.sm.storage.TrackingStorage;
import io.lettuce.core.RedisCommandExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Client of a Redis node: a single server, a primary behind sentinels, or a cluster. All
 * commands share one connection, on which Lettuce pipelines them.
 */
final class RedisNode implements TrackingStorage {

	private static final Duration MAX_MARGIN = Duration.ofMillis(50);

	private final String id;

	private final Duration timeout;

	private final RedisServerSettings settings;

	private final RedisConnectionManager connections;

	private final RedisTracking tracking = new RedisTracking();

	RedisNode(NodeConfig config, RedisServerSettings settings) {
		this.id = config.id();
		this.timeout = config.timeout();
		this.settings = settings;
		this.connections = new RedisConnectionManager(config, settings, this.tracking);
	}

	@Override
	public <R> CompletionStage<R> execute(NodeCommand<R> command) {
		Call<R> call = new Call<>(command);
		NodeConnection connection = this.connections.current();
		if (connection != null) {
			call.send(connection);
		}
		else {
			call.sendWhenConnected();
		}
		return call;
	}

	@Override
	public boolean changeCredentials(NodeConfig config) {
		return this.settings.changeCredentials(config);
	}

	@Override
	public void track(KeyTracking tracking) {
		this.tracking.setListener(tracking);
	}

	@Override
	public void close() {

		this.connections.close();
	}

	@Override
	public String toString() {
		return "RedisNode[" + this.id + "]";
	}

	/**
	 * Command in progress, with its future response. If its connection is replaced, it is
	 * sent on the next one, provided that this can do no harm.
	 */
	private final class Call<R> extends CompletableFuture<R> implements BiConsumer<R, @Nullable Throwable> {

		private final NodeCommand<R> command;

		private final long startedAtNanos = System.nanoTime();

		private @Nullable NodeConnection connection;

		private int resent;

		Call(NodeCommand<R> command) {
			this.command = command;
		}

		void send(NodeConnection next) {
			this.connection = next;
			new RedisCommands(RedisNode.this.id, RedisNode.this.timeout, next).send(this.command).whenComplete(this);
		}

		/**
		 * Sends the command once there is a connection, unless it has timed out by then.
		 * It times out slightly before its caller stops waiting, so that the caller
		 * learns why there is no connection, instead of getting a bare timeout.
		 */
		void sendWhenConnected() {
			long timeoutNanos = RedisNode.this.timeout.toNanos();
			long remainingNanos = this.startedAtNanos + timeoutNanos - Math.min(timeoutNanos / 10, MAX_MARGIN.toNanos())
					- System.nanoTime();
			if (remainingNanos <= 0) {
				expire();
				return;
			}
			copy().orTimeout(remainingNanos, TimeUnit.NANOSECONDS).whenComplete((value, error) -> expire());
			RedisNode.this.connections.getOrConnect(this.startedAtNanos).whenComplete((next, error) -> {
				if (error != null) {
					fail(error);
				}
				else if (!isDone()) {
					send(next);
				}
			});
		}

		private void expire() {
			if (!isDone()) {
				fail(RedisNode.this.connections.timedOut(new TimeoutException()));
			}
		}

		@Override
		public void accept(R response, @Nullable Throwable error) {
			if (error == null) {
				complete(response);
			}
			else if (reportFailureAndCheckResend(Futures.unwrap(error)) && this.resent < Resending.MAX_TIMES) {
				this.resent++;
				sendWhenConnected();
			}
			else {
				fail(error);
			}
		}

		/**
		 * Reports a failure of the connection, and returns whether the command may be
		 * sent on the next one. It must be idempotent, or certainly not executed.
		 */
		private boolean reportFailureAndCheckResend(Throwable error) {
			Throwable cause = error.getCause();
			if (!(error instanceof NodeUnavailableException) || cause == null || RedisErrors.timedOut(cause)) {
				return false;
			}
			if (this.connection == null || !RedisNode.this.connections.reportFailure(this.connection, cause)) {
				return false;
			}
			return Resending.isIdempotent(this.command)
					|| (cause instanceof RedisCommandExecutionException && isAtomic());
		}

		/** Whether a refusal proves that no part of the command was executed. */
		private boolean isAtomic() {
			if (this.command instanceof NodeCommand.Resp resp) {
				return resp.atomic() || resp.commands().size() == 1;
			}
			return this.command instanceof KeyCommand || this.command instanceof MigrationCommand.Step;
		}

		private void fail(Throwable error) {
			completeExceptionally(RedisErrors.translate(RedisNode.this.id, error));
		}

	}

}

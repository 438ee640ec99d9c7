package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import io.lettuce.core.ClientListArgs;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;

/**
 * Netty handler that keeps an idle connection alive, and closes one that has become
 * silent: see {@link SilenceDetector}. Its state belongs to the channel's thread.
 * <p>
 * Silence has two causes. If the server pauses, the connection must stay, or commands
 * would fail that only have to wait. If the network has dropped the connection, it must
 * go early, so that there is time to send its commands again. A second connection tells
 * them apart: only in the second case does the server say that it has nothing to do for
 * the first.
 */
final class Heartbeat extends ChannelDuplexHandler {

	/** A client that the server holds back, or whose command is still arriving. */
	private static final Pattern BUSY_CLIENT = Pattern.compile(" flags=\\S*b| qbuf=[1-9]");

	/** The time for a response that the server has only just sent. */
	private static final Duration LAST_WAIT = Duration.ofMillis(50);

	private final NodeConnection connection;

	private final SilenceDetector silence;

	private final Supplier<CompletionStage<NodeConnection>> second;

	private long reads;

	private Heartbeat(NodeConnection connection, Duration timeout, Supplier<CompletionStage<NodeConnection>> second) {
		this.connection = connection;
		this.silence = new SilenceDetector(timeout);
		this.second = second;
	}

	/**
	 * Starts to watch a new connection to a single server.
	 * @param second opens another connection to that server
	 * @return the same connection; fails if the server does not serve yet, for example
	 * because it is loading its data
	 */
	static CompletionStage<NodeConnection> start(NodeConnection connection, Duration timeout,
			Supplier<CompletionStage<NodeConnection>> second) {
		return responded(connection.identify()).thenCombine(responded(connection.commands().ping()), (id, pong) -> {
			new Heartbeat(connection, timeout, second).attach(connection.channel());
			return connection;
		});
	}

	/** Completes if the server serves, even if the user lacks a permission. */
	static CompletionStage<Boolean> responded(CompletionStage<?> response) {
		return response.thenApply((value) -> true)
			.exceptionallyCompose((error) -> RedisErrors.isPermanentRefusal(error)
					? CompletableFuture.completedFuture(true) : CompletableFuture.failedFuture(error));
	}

	private void attach(Channel channel) {
		channel.pipeline().addFirst(this);
		long interval = this.silence.interval();
		Future<?> ticks = channel.eventLoop()
			.scheduleWithFixedDelay(() -> tick(channel), interval, interval, TimeUnit.MILLISECONDS);
		channel.closeFuture().addListener((closed) -> ticks.cancel(false));
	}

	@Override
	public void channelRead(ChannelHandlerContext context, Object bytes) {
		this.reads++;
		this.silence.onRead();
		context.fireChannelRead(bytes);
	}

	@Override
	public void write(ChannelHandlerContext context, Object bytes, ChannelPromise promise) {
		this.silence.onWrite();
		context.write(bytes, promise);
	}

	private void tick(Channel channel) {
		switch (this.silence.tick()) {
			// Lettuce does not trace a command without a future
			case PING ->
				channel.writeAndFlush(new Command<>(CommandType.PING, new StatusOutput<>(ByteArrayCodec.INSTANCE)));
			case ASK_SERVER -> askServer(channel);
			case CLOSE -> channel.close();
			case NONE -> {
			}
		}
	}

	/** Without an answer, the timeout decides. */
	private void askServer(Channel channel) {
		long readsBefore = this.reads;
		Runnable closeIfSilent = () -> {
			if (this.reads == readsBefore) {
				channel.close();
			}
		};
		this.connection.id()
			.thenComposeAsync(this::describe, SharedClientResources.connecting())
			.thenAccept((client) -> {
				if (!BUSY_CLIENT.matcher(client).find()) {
					channel.eventLoop().schedule(closeIfSilent, LAST_WAIT.toMillis(), TimeUnit.MILLISECONDS);
				}
			});
	}

	private CompletionStage<String> describe(long client) {
		return this.second.get()
			.thenCompose((other) -> other.commands()
				.clientList(ClientListArgs.Builder.ids(client))
				.whenComplete((list, error) -> other.close()));
	}

}

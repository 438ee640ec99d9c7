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
 * Netty handler that pings an idle connection, and closes one that has become silent, as
 * {@link SilenceDetector} decides. Only the channel's thread uses its state.
 * <p>
 * Silence has two causes. If the server pauses, the connection must stay open, because
 * its commands only have to wait. If the network has dropped the connection, it must be
 * closed early, so that there is time to send its commands again. To tell the two apart,
 * the handler asks the server on a second connection. If the server answers, and has no
 * command of the first connection in progress, then the network is at fault.
 */
final class Heartbeat extends ChannelDuplexHandler {

	/**
	 * Matches a line of {@code CLIENT LIST} if the server has blocked that client, or is
	 * still receiving its command.
	 */
	private static final Pattern BUSY_CLIENT = Pattern.compile(" flags=\\S*b| qbuf=[1-9]");

	/** How long to wait before closing, in case the server has only just responded. */
	private static final Duration GRACE_PERIOD = Duration.ofMillis(50);

	private final NodeConnection connection;

	private final SilenceDetector silence;

	private final Supplier<CompletionStage<NodeConnection>> secondConnection;

	private long reads;

	private Heartbeat(NodeConnection connection, Duration timeout,
			Supplier<CompletionStage<NodeConnection>> secondConnection) {
		this.connection = connection;
		this.silence = new SilenceDetector(timeout);
		this.secondConnection = secondConnection;
	}

	/**
	 * Starts to watch a new connection to a single server.
	 * @param secondConnection opens another connection to that server
	 * @return the same connection; fails if the server does not serve yet, for example
	 * because it is loading its data
	 */
	static CompletionStage<NodeConnection> start(NodeConnection connection, Duration timeout,
			Supplier<CompletionStage<NodeConnection>> secondConnection) {
		return requireReady(connection.identify()).thenCombine(requireReady(connection.commands().ping()),
				(id, pong) -> {
					new Heartbeat(connection, timeout, secondConnection).attach(connection.channel());
					return connection;
				});
	}

	/**
	 * Completes if a response shows that the server is ready. A refusal for lack of
	 * permission shows that too.
	 */
	static CompletionStage<Boolean> requireReady(CompletionStage<?> response) {
		return response.thenApply((value) -> true)
			.exceptionallyCompose((error) -> RedisErrors.isPermanentRefusal(error)
					? CompletableFuture.completedFuture(true) : CompletableFuture.failedFuture(error));
	}

	private void attach(Channel channel) {
		channel.pipeline().addFirst(this);
		long intervalMillis = this.silence.intervalMillis();
		Future<?> ticks = channel.eventLoop()
			.scheduleWithFixedDelay(() -> tick(channel), intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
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
			// This command has no future, which keeps Lettuce from tracing every ping.
			case PING ->
				channel.writeAndFlush(new Command<>(CommandType.PING, new StatusOutput<>(ByteArrayCodec.INSTANCE)));
			case ASK_SERVER -> askServer(channel);
			case CLOSE -> channel.close();
			case NONE -> {
			}
		}
	}

	/**
	 * Asks the server about the silent connection, and closes it unless the server is
	 * busy with it. If the server does not answer, the connection stays open until its
	 * timeout.
	 */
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
					channel.eventLoop().schedule(closeIfSilent, GRACE_PERIOD.toMillis(), TimeUnit.MILLISECONDS);
				}
			});
	}

	private CompletionStage<String> describe(long client) {
		return this.secondConnection.get()
			.thenCompose((other) -> other.commands()
				.clientList(ClientListArgs.Builder.ids(client))
				.whenComplete((list, error) -> other.close()));
	}

}

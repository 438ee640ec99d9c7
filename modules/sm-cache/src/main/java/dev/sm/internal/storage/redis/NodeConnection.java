package dev.sm.internal.storage.redis;

import java.util.Objects;
import java.util.concurrent.CompletionStage;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandKeyword;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.CommandWrapper;
import io.lettuce.core.protocol.RedisCommand;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import org.jspecify.annotations.Nullable;

/**
 * Connection that all commands to a node share.
 */
final class NodeConnection {

	private final StatefulConnection<byte[], byte[]> lettuce;

	private final RedisClusterAsyncCommands<byte[], byte[]> commands;

	private final ClientId id = new ClientId();

	@SuppressWarnings("unchecked")
	NodeConnection(StatefulConnection<?, ?> connection) {
		this.lettuce = (StatefulConnection<byte[], byte[]>) connection;
		if (this.lettuce instanceof StatefulRedisClusterConnection<byte[], byte[]> cluster) {
			this.commands = cluster.async();
		}
		else {
			this.commands = ((StatefulRedisConnection<byte[], byte[]>) this.lettuce).async();
		}
	}

	StatefulConnection<byte[], byte[]> lettuce() {
		return this.lettuce;
	}

	RedisClusterAsyncCommands<byte[], byte[]> commands() {
		return this.commands;
	}

	/** Returns the cluster connection, or {@code null} if the node is a single server. */
	@Nullable StatefulRedisClusterConnection<byte[], byte[]> cluster() {
		return (this.lettuce instanceof StatefulRedisClusterConnection<byte[], byte[]> cluster) ? cluster : null;
	}

	/**
	 * Closes the connection without waiting. One that the client has already closed is
	 * skipped, because Lettuce would log a warning.
	 */
	void close() {
		if (!(this.lettuce instanceof RedisChannelHandler<?, ?> handler && handler.isClosed())) {
			this.lettuce.closeAsync();
		}
	}

	/**
	 * Asks the server for the id of this connection. Call it only once, and not for a
	 * cluster.
	 */
	CompletionStage<Long> identify() {
		this.lettuce.dispatch(this.id);
		return this.id;
	}

	/** Returns the response to {@link #identify()}. */
	CompletionStage<Long> id() {
		return this.id;
	}

	/** Returns the channel, once the server has responded to {@link #identify()}. */
	Channel channel() {
		return Objects.requireNonNull(this.id.channel);
	}

	/**
	 * The command {@code CLIENT ID}. {@link ChannelFinder} notes in it on which channel
	 * it was sent.
	 */
	private static final class ClientId extends AsyncCommand<byte[], byte[], Long> {

		private volatile @Nullable Channel channel;

		ClientId() {
			super(new Command<>(CommandType.CLIENT, new IntegerOutput<>(ByteArrayCodec.INSTANCE),
					new CommandArgs<>(ByteArrayCodec.INSTANCE).add(CommandKeyword.ID)));
		}

	}

	/** Netty handler that finds the channel of a connection, which Lettuce hides. */
	static final class ChannelFinder extends ChannelOutboundHandlerAdapter {

		@Override
		public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
			ClientId id = (message instanceof RedisCommand<?, ?, ?> command) ? find(command) : null;
			if (id != null) {
				id.channel = context.channel();
			}
			context.write(message, promise);
			if (id != null) {
				context.pipeline().remove(this);
			}
		}

		private static @Nullable ClientId find(RedisCommand<?, ?, ?> command) {
			if (command instanceof CommandWrapper<?, ?, ?> wrapper) {
				return find(wrapper.getDelegate());
			}
			return (command instanceof ClientId id) ? id : null;
		}

	}

}

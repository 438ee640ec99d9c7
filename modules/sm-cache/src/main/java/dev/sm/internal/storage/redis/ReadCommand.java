package dev.sm.internal.storage.redis;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

import dev.sm.internal.concurrent.TimeoutQueue;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.lettuce.core.protocol.RedisCommand;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A {@code GET} or {@code MGET} for Lettuce that is also the future of its response.
 * Reads are the most frequent commands, so one object does the work of a command, a
 * future and a timer. It only works with connections to single servers, because a
 * cluster's connection wraps its commands.
 *
 * @param <T> the type of the response from Redis
 * @param <R> the type of the command's result
 */
final class ReadCommand<T extends @Nullable Object, R> extends CompletableFuture<R>
		implements RedisCommand<byte[], byte[], T>, TimeoutQueue.Expiring {

	private final Command<byte[], byte[], T> command;

	private final Function<T, R> mapper;

	private final String node;

	private final long deadlineNanos;

	ReadCommand(String node, Command<byte[], byte[], T> command, Function<T, R> mapper, long deadlineNanos) {
		this.deadlineNanos = deadlineNanos;
		this.node = node;
		this.command = command;
		this.mapper = mapper;
	}

	@Override
	public long deadlineNanos() {
		return this.deadlineNanos;
	}

	@Override
	public void expire() {
		completeExceptionally(new TimeoutException("no response in time"));
	}

	/** Called by Lettuce when it has read the whole response. */
	@Override
	public void complete() {
		if (isDone()) {
			return;
		}
		CommandOutput<byte[], byte[], T> output = this.command.getOutput();
		if (output.hasError()) {
			completeExceptionally(new RedisCommandExecutionException(output.getError()));
			return;
		}
		try {
			complete(this.mapper.apply(output.get()));
		}
		catch (RuntimeException ex) {
			super.completeExceptionally(RedisErrors.unexpected(this.node, ex));
		}
	}

	/** Fails the read, and translates the error into an exception of the node. */
	@Override
	public boolean completeExceptionally(Throwable error) {
		if (isDone()) {
			return false;
		}
		return super.completeExceptionally(RedisErrors.translate(this.node, error));
	}

	/** Called by Lettuce when the connection is closed. */
	@Override
	public void cancel() {
		String reason = this.command.getOutput().getError();
		completeExceptionally(new RedisException((reason != null) ? reason : "the connection was closed"));
	}

	@Override
	public CommandOutput<byte[], byte[], T> getOutput() {
		return this.command.getOutput();
	}

	@Override
	public void setOutput(CommandOutput<byte[], byte[], T> output) {
		this.command.setOutput(output);
	}

	@Override
	public CommandArgs<byte[], byte[]> getArgs() {
		return this.command.getArgs();
	}

	@Override
	public ProtocolKeyword getType() {
		return this.command.getType();
	}

	@Override
	public void encode(ByteBuf buffer) {
		this.command.encode(buffer);
	}

}

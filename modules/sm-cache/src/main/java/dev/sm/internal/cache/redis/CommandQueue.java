package dev.sm.internal.cache.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.internal.cache.redis.CommandPlan.Part;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.RespValue;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.TransactionResult;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.MultiOutput;
import io.lettuce.core.protocol.RedisCommand;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.data.redis.RedisConnectionFailureException;

/**
 * The commands of one connection, with its pipeline and its transaction. The caller's
 * thread executes them: immediately, or in batches while a pipeline is open. Like
 * Spring's connections, it is not thread-safe.
 */
final class CommandQueue {

	private final CommandPlanner planner;

	private final Sender sender;

	private final List<Queued> pipeline = new ArrayList<>();

	private boolean pipelined;

	private @Nullable Transaction transaction;

	CommandQueue(CommandPlanner planner, Sender sender) {
		this.planner = planner;
		this.sender = sender;
	}

	boolean inTransaction() {
		return this.transaction != null;
	}

	void setPipelined(boolean pipelined) {
		this.pipelined = pipelined;
	}

	/**
	 * Adds a command.
	 * @throws InvalidDataAccessApiUsageException if a pool cannot execute it
	 */
	void add(RedisCommand<byte[], byte[], ?> command) {
		List<byte[]> words = CommandArguments.of(command);
		String name = CommandArguments.keyword(words, 0);
		Transaction open = this.transaction;
		switch (name) {
			case "MULTI" -> {
				this.transaction = (open != null) ? open : new Transaction();
				complete(command, () -> CommandArguments.OK);
			}
			case "EXEC", "DISCARD" -> {
				this.transaction = null;
				run(command, (open != null) ? open.end(command, name.equals("EXEC")) : CommandPlan.alone(() -> {
					throw new RedisCommandExecutionException("ERR " + name + " without MULTI");
				}));
			}
			default -> {
				if (open != null) {
					open.add(command, name, words);
				}
				else {
					run(command, this.planner.plan(name, words));
				}
			}
		}
	}

	private void run(RedisCommand<byte[], byte[], ?> command, CommandPlan plan) {
		if (plan.parts().isEmpty()) {
			flush();
			complete(command, () -> plan.merge(List.of()));
		}
		else if (plan.parts().size() == 1 && !this.pipelined && this.pipeline.isEmpty()) {
			complete(command, () -> plan.merge(List.of(this.sender.send(plan.parts().get(0)))));
		}
		else {
			this.pipeline.add(new Queued(command, plan));
			if (!this.pipelined || this.pipeline.size() >= Sender.BATCH) {
				flush();
			}
		}
	}

	void flush() {
		if (this.pipeline.isEmpty()) {
			return;
		}
		List<Queued> batch = List.copyOf(this.pipeline);
		this.pipeline.clear();
		try {
			List<CompletableFuture<RespValue>> replies = this.sender.sendAll(parts(batch));
			int start = 0;
			for (Queued queued : batch) {
				List<CompletableFuture<RespValue>> own = replies.subList(start, start + queued.plan().parts().size());
				start += own.size();
				complete(queued.command(),
						() -> queued.plan().merge(own.stream().map(CompletableFuture::join).toList()));
			}
		}
		catch (RuntimeException ex) {
			batch.forEach((queued) -> queued.command().completeExceptionally(ex));
		}
	}

	private static List<Part> parts(List<Queued> commands) {
		return commands.stream().flatMap((queued) -> queued.plan().parts().stream()).toList();
	}

	private static void complete(RedisCommand<byte[], byte[], ?> command, Supplier<RespValue> reply) {
		try {
			CommandArguments.write(reply.get(), command.getOutput(), 0);
			command.complete();
		}
		catch (RuntimeException ex) {
			fail(command, Futures.unwrap(ex));
		}
	}

	/**
	 * Fails a command with the exception that a single Redis server would have caused.
	 */
	private static void fail(RedisCommand<byte[], byte[], ?> command, Throwable failure) {
		if (Causes.root(failure) instanceof RedisCommandExecutionException error) {
			command.completeExceptionally(error);
		}
		else {
			command.completeExceptionally((failure instanceof DataAccessResourceFailureException)
					? new RedisConnectionFailureException(String.valueOf(failure.getMessage()), failure) : failure);
		}
	}

	private record Queued(RedisCommand<byte[], byte[], ?> command, CommandPlan plan) {

	}

	/** The commands since MULTI. They are buffered here, and only sent with EXEC. */
	private final class Transaction {

		private final List<Queued> commands = new ArrayList<>();

		private final MultiOutput<byte[], byte[]> output = new MultiOutput<>(ByteArrayCodec.INSTANCE);

		private @Nullable RuntimeException refusal;

		/**
		 * Buffers a command. An unsupported one is refused now, and not only at EXEC, so
		 * that a surrounding database transaction can still roll back.
		 */
		void add(RedisCommand<byte[], byte[], ?> command, String name, List<byte[]> words) {
			try {
				CommandPlan plan = CommandQueue.this.planner.plan(name, words);
				if (plan.parts().isEmpty()) {
					throw CommandTable.refused(name + " after MULTI", "a transaction has keys of one hash tag only");
				}
				CommandPlan first = this.commands.isEmpty() ? plan : this.commands.get(0).plan();
				plan.parts()
					.forEach((part) -> CommandQueue.this.planner.requireColocated("MULTI",
							first.parts().get(0).keys().get(0), part.keys().get(0)));
				this.commands.add(new Queued(command, plan));
				this.output.add(command);
			}
			catch (InvalidDataAccessApiUsageException ex) {
				this.refusal = ex;
				throw ex;
			}
		}

		@SuppressWarnings("unchecked")
		CommandPlan end(RedisCommand<byte[], byte[], ?> command, boolean execute) {
			if (!execute) {
				this.output.cancel();
				return CommandPlan.alone(() -> CommandArguments.OK);
			}
			((RedisCommand<byte[], byte[], TransactionResult>) command).setOutput(this.output);
			return CommandPlan.alone(() -> {
				try {
					return execute();
				}
				catch (RuntimeException ex) {
					// Fail the buffered commands too, or a pipeline would wait for them.
					this.commands.forEach((queued) -> fail(queued.command(), ex));
					throw ex;
				}
			});
		}

		private RespValue execute() {
			if (this.refusal != null) {
				throw this.refusal;
			}
			List<RespValue> replies = new ArrayList<>();
			if (!this.commands.isEmpty()) {
				List<RespValue> values = CommandQueue.this.sender.send(parts(this.commands), true).values();
				for (int i = 0; i < values.size(); i++) {
					replies.add(this.commands.get(i).plan().merge(List.of(values.get(i))));
				}
			}
			return CommandArguments.array(replies);
		}

	}

}

package dev.sm.internal.storage.redis;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.NodeCommand.Resp;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.RespValue;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.internal.ExceptionFactory;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import org.jspecify.annotations.Nullable;

/**
 * Sender of the application's own Redis commands, on the connection that all commands
 * share.
 */
final class RespCommands {

	private static final byte[] RECORDS = Utf8.bytes(ReservedKeys.NODE);

	// This is in lower case so that Lettuce does not recognize it. Otherwise Lettuce
	// would add the commands of other threads to the transaction.
	private static final List<byte[]> MULTI = List.of(Utf8.bytes("multi"));

	private static final List<byte[]> EXEC = List.of(Utf8.bytes("exec"));

	private RespCommands() {
	}

	static CompletableFuture<Resp.Replies> send(String node, NodeConnection connection, Resp resp) {
		if (connection.cluster() != null) {
			return CompletableFuture.failedFuture(new NodeCommandException(
					"node '" + node
							+ "' is a Redis Cluster: use its own connection factory, or nodes without cluster mode",
					null));
		}
		if (resp.atomic()) {
			return transaction(node, connection, List.of(), resp);
		}
		if (resp.commands().size() == 1) {
			Call call = new Call(resp.commands().get(0), false);
			connection.lettuce().dispatch(call);
			return call.thenApply((reply) -> replies(node, List.of(reply)));
		}
		List<Call> calls = resp.commands().stream().map((words) -> new Call(words, false)).toList();
		return dispatch(connection, calls).thenApply((all) -> replies(node, all));
	}

	/**
	 * Sends commands during a migration, so that the server only executes them if its
	 * record matches. They cannot run inside a script that checks the record: that would
	 * change their replies, and they may be scripts themselves. Instead they form a
	 * transaction that watches the record. {@link MigrationScripts#ADMIT} runs just
	 * before it, and aborts it on a mismatch.
	 */
	static CompletableFuture<Resp.Replies> send(String node, NodeConnection connection, Step step, Resp resp) {
		List<byte[]> check = List.of(Utf8.bytes("EVAL"), MigrationScripts.ADMIT, DecimalNumbers.encode(1), RECORDS,
				Utf8.bytes(step.guard().pool()), MigrationScripts.id(step.guard()),
				Utf8.bytes((step.place() == Place.SOURCE) ? "S" : "T"));
		return transaction(node, connection, List.of(List.of(Utf8.bytes("watch"), RECORDS), check), resp);
	}

	private static CompletableFuture<Resp.Replies> transaction(String node, NodeConnection connection,
			List<List<byte[]>> before, Resp resp) {
		List<List<byte[]>> commands = new ArrayList<>(before);
		commands.add(MULTI);
		commands.addAll(resp.commands());
		commands.add(EXEC);
		List<Call> calls = commands.stream().map((words) -> new Call(words, true)).toList();
		// No command of another thread may get between MULTI and EXEC. That is only
		// certain if the connection's own thread writes them all. So they are sent from
		// the callback of a PING, which runs on that thread.
		Call ping = new Call(List.of(Utf8.bytes("PING")), false);
		CompletableFuture<List<RespValue>> sent = ping.thenCompose((pong) -> dispatch(connection, calls));
		connection.lettuce().dispatch(ping);
		return sent.thenApply((all) -> {
			for (RespValue reply : all) {
				if (reply.type() == RespValue.Type.ERROR) {
					throw exception(reply);
				}
			}
			RespValue executed = all.get(all.size() - 1);
			if (executed.value() == null) {
				throw new RedisCommandExecutionException(MigrationScripts.REFUSED + " changed");
			}
			return replies(node, executed.elements());
		});
	}

	private static CompletableFuture<List<RespValue>> dispatch(NodeConnection connection, List<Call> calls) {
		connection.lettuce().dispatch(calls);
		return Futures.all(calls).thenApply((done) -> calls.stream().map(CompletableFuture::join).toList());
	}

	/**
	 * Wraps the replies, or throws the first one if it is an error that the pool must
	 * see. That is the error of a single command, which the pool counts, or one that says
	 * that the server is temporarily unavailable.
	 */
	private static Resp.Replies replies(String node, List<RespValue> replies) {
		RespValue first = replies.get(0);
		if (first.type() == RespValue.Type.ERROR
				&& (replies.size() == 1 || RedisErrors.isTemporary(exception(first)))) {
			throw exception(first);
		}
		return new Resp.Replies(node, replies);
	}

	private static RedisCommandExecutionException exception(RespValue error) {
		return ExceptionFactory.createExecutionException(String.valueOf(error.value()));
	}

	/** A command that is sent exactly as the application gave it. */
	private static final class Call extends AsyncCommand<byte[], byte[], RespValue> {

		private final boolean inTransaction;

		Call(List<byte[]> words, boolean inTransaction) {
			super(new Command<>(new Name(words.get(0)), new Output(), arguments(words)));
			this.inTransaction = inTransaction;
		}

		private static CommandArgs<byte[], byte[]> arguments(List<byte[]> words) {
			CommandArgs<byte[], byte[]> arguments = new CommandArgs<>(ByteArrayCodec.INSTANCE);
			for (int i = 1; i < words.size(); i++) {
				arguments.add(words.get(i));
			}
			return arguments;
		}

		/**
		 * Never reports a part of a transaction as done. Lettuce does not send a command
		 * that has already timed out, and a missing EXEC would leave the shared
		 * connection inside the transaction.
		 */
		@Override
		public boolean isDone() {
			return !this.inTransaction && super.isDone();
		}

	}

	/**
	 * The name of a command. It keeps its text, because Lettuce asks for that several
	 * times for each command.
	 */
	private record Name(byte[] getBytes, String text) implements ProtocolKeyword {

		Name(byte[] bytes) {
			this(bytes, Utf8.text(bytes));
		}

		@Override
		public String toString() {
			return this.text;
		}

	}

	/** Collects a reply of any type as a {@link RespValue}, without converting it. */
	private static final class Output extends CommandOutput<byte[], byte[], RespValue> {

		private static final RespValue ABSENT = new RespValue(RespValue.Type.STRING, null);

		private final ArrayDeque<List<RespValue>> open = new ArrayDeque<>(2);

		Output() {
			super(ByteArrayCodec.INSTANCE, ABSENT);
		}

		@Override
		public void set(@Nullable ByteBuffer bytes) {
			add(RespValue.Type.STRING, (bytes != null) ? this.codec.decodeValue(bytes) : null);
		}

		@Override
		public void set(long integer) {
			add(RespValue.Type.INTEGER, integer);
		}

		@Override
		public void set(double number) {
			add(RespValue.Type.DOUBLE, number);
		}

		@Override
		public void set(boolean value) {
			add(RespValue.Type.BOOLEAN, value);
		}

		@Override
		public void setError(ByteBuffer error) {
			add(RespValue.Type.ERROR, RedisErrors.withoutKeys(StandardCharsets.UTF_8.decode(error).toString()));
		}

		@Override
		public void multiArray(int count) {
			begin(RespValue.Type.ARRAY, count);
		}

		@Override
		public void multiSet(int count) {
			begin(RespValue.Type.SET, count);
		}

		@Override
		public void multiMap(int count) {
			begin(RespValue.Type.MAP, 2 * count);
		}

		private void begin(RespValue.Type type, int count) {
			List<RespValue> elements = new ArrayList<>(Math.max(0, count));
			add(type, (count >= 0) ? elements : null);
			this.open.push(elements);
		}

		private void add(RespValue.Type type, @Nullable Object value) {
			RespValue reply = new RespValue(type, value);
			if (this.open.isEmpty()) {
				this.output = reply;
			}
			else {
				this.open.element().add(reply);
			}
		}

		@Override
		public void complete(int depth) {
			while (this.open.size() > depth) {
				this.open.pop();
			}
		}

	}

}

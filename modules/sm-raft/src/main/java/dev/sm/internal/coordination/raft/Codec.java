package dev.sm.internal.coordination.raft;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

import dev.sm.coordination.Compare;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;

import org.springframework.util.function.ThrowingConsumer;

/**
 * Binary codec for commands and their results. The first number is the version of the
 * encoding. A replica must reject unknown data instead of guessing, or replicas would
 * differ.
 */
final class Codec {

	private static final int VERSION = 1;

	private static final int OPEN = 1;

	private static final int RENEW = 2;

	private static final int CLOSE = 3;

	private static final int COMMIT = 4;

	private static final int TICK = 5;

	/** The kinds of results by their stored number. Only append to it. */
	private static final List<CommandResult.Kind> KINDS = List.of(CommandResult.Kind.APPLIED,
			CommandResult.Kind.NOT_APPLIED, CommandResult.Kind.SESSION_LOST, CommandResult.Kind.REFUSED);

	private Codec() {
	}

	static byte[] encode(RaftCommand command) {
		return bytes((out) -> write(out.number(VERSION), command));
	}

	private static void write(Encoder out, RaftCommand command) throws IOException {
		switch (command) {
			case RaftCommand.Open open -> out.number(OPEN).text(open.id()).number(open.ttlNanos());
			case RaftCommand.Renew renew -> out.number(RENEW).text(renew.id());
			case RaftCommand.Close close -> out.number(CLOSE).text(close.id());
			case RaftCommand.Commit commit -> {
				out.number(COMMIT).number(commit.client()).number(commit.number()).number(commit.floor());
				write(out, commit.transaction());
			}
			default -> out.number(TICK);
		}
	}

	private static void write(Encoder out, Transaction transaction) throws IOException {
		out.number(transaction.compares().size());
		for (Compare compare : transaction.compares()) {
			out.text(compare.key()).number(compare.revision());
		}
		out.number(transaction.operations().size());
		for (Operation operation : transaction.operations()) {
			out.text(operation.key());
			if (operation instanceof Operation.Put put) {
				out.number(1).text(put.value());
				writeOptional(out, put.sessionId());
			}
			else {
				out.number(0);
			}
		}
	}

	static void writeOptional(Encoder out, @Nullable String text) throws IOException {
		// no id is empty
		out.text((text != null) ? text : "");
	}

	static @Nullable String readOptional(Decoder in) throws IOException {
		String text = in.text();
		return text.isEmpty() ? null : text;
	}

	/**
	 * Decodes a command.
	 * @throws IOException if this version does not know it
	 */
	static RaftCommand command(byte[] bytes) throws IOException {
		Decoder in = new Decoder(new ByteArrayInputStream(bytes));
		checkVersion(in.number());
		try {
			RaftCommand command = read(in);
			in.end();
			return command;
		}
		catch (IllegalArgumentException ex) {
			throw new IOException(ex.getMessage(), ex);
		}
	}

	private static RaftCommand read(Decoder in) throws IOException {
		int type = in.count(TICK);
		return switch (type) {
			case OPEN -> new RaftCommand.Open(in.text(), in.number());
			case RENEW -> new RaftCommand.Renew(in.text());
			case CLOSE -> new RaftCommand.Close(in.text());
			case COMMIT -> new RaftCommand.Commit(in.number(), in.number(), in.number(), readTransaction(in));
			case TICK -> new RaftCommand.Tick();
			default -> throw new IOException("there is no command of type " + type);
		};
	}

	private static Transaction readTransaction(Decoder in) throws IOException {
		List<Compare> compares = new ArrayList<>();
		for (int i = in.count(Transaction.MAX_SIZE); i > 0; i--) {
			compares.add(new Compare(in.text(), in.number()));
		}
		List<Operation> operations = new ArrayList<>();
		for (int i = in.count(Transaction.MAX_SIZE); i > 0; i--) {
			String key = in.text();
			operations.add((in.count(1) == 1) ? new Operation.Put(key, in.text(), readOptional(in))
					: new Operation.Delete(key));
		}
		return new Transaction(compares, operations);
	}

	static void checkVersion(long version) throws IOException {
		if (version != VERSION) {
			throw new IOException("encoding version must be " + VERSION + " (was " + version + ")");
		}
	}

	static byte[] encode(CommandResult outcome) {
		return bytes((out) -> write(out.number(VERSION), outcome));
	}

	static void write(Encoder out, CommandResult outcome) throws IOException {
		out.number(KINDS.indexOf(outcome.kind())).number(outcome.revision()).text(outcome.text());
	}

	static CommandResult outcome(byte[] bytes) throws IOException {
		Decoder in = new Decoder(new ByteArrayInputStream(bytes));
		checkVersion(in.number());
		return readOutcome(in);
	}

	static CommandResult readOutcome(Decoder in) throws IOException {
		CommandResult.Kind kind = KINDS.get(in.count(KINDS.size() - 1));
		return new CommandResult(kind, in.number(), in.text());
	}

	private static byte[] bytes(ThrowingConsumer<Encoder> content) {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		content.accept(new Encoder(bytes));
		return bytes.toByteArray();
	}

}

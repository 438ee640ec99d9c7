package dev.sm.internal.storage.redis;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyCopy.Kind;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.PhaseMismatchException;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.SourceKeyState;
import dev.sm.storage.StepResult;
import org.jspecify.annotations.Nullable;

/**
 * Translator of migration commands into calls of {@link MigrationScripts}.
 */
final class RedisMigration implements MigrationCommand.MigrationVisitor<CompletionStage<?>, RuntimeException> {

	private static final byte[] NODE = Utf8.bytes(ReservedKeys.NODE);

	private static final byte[] STRING = Utf8.bytes("string");

	private static final byte[] DUMP = Utf8.bytes("dump");

	private final String node;

	private final NodeConnection connection;

	private final RedisCommands commands;

	RedisMigration(String node, NodeConnection connection, RedisCommands commands) {
		this.node = node;
		this.connection = connection;
		this.commands = commands;
	}

	@Override
	public CompletionStage<?> readRecord(MigrationCommand.ReadRecord read) {
		return this.commands.timed(this.connection.commands().hget(NODE, Utf8.bytes(read.pool())),
				RedisMigration::record);
	}

	@Override
	public CompletionStage<?> listRecords(MigrationCommand.ListRecords list) {
		return this.commands.timed(this.connection.commands().hgetall(NODE), RedisMigration::records);
	}

	@Override
	public CompletionStage<?> raiseRecord(MigrationCommand.RaiseRecord raise) {
		NodeRecord record = raise.record();
		return run(MigrationScripts.RAISE, new Guard(raise.pool(), record.migrationId()), List.of(),
				List.of(Utf8.bytes(record.stage().name()), Utf8.bytes(record.placement())),
				(byte[] text) -> NodeRecord.parse(Utf8.text(text)));
	}

	@Override
	public CompletionStage<?> step(MigrationCommand.Step step) {
		if (step.operations().size() == 1 && step.operations().get(0).command() instanceof NodeCommand.Resp resp) {
			return guarded(step.guard(), RespCommands.send(this.node, this.connection, step, resp),
					(replies) -> List.of(StepResult.done(replies)));
		}
		List<byte[]> keys = new ArrayList<>();
		List<byte[]> arguments = new ArrayList<>();
		StepCodec.encode(step, keys, arguments);
		return run(MigrationScripts.STEP, step.guard(), keys, arguments,
				(List<Object> responses) -> StepCodec.decode(this.node, step, responses));
	}

	@Override
	public CompletionStage<?> scanKeys(MigrationCommand.ScanKeys scan) {
		return this.commands.timed(KeyspaceScanner.page(this.connection, scan), Function.identity());
	}

	@Override
	public CompletionStage<?> measure(MigrationCommand.Measure measure) {
		return this.commands.timed(RedisSize.of(this.connection, measure.prefix()), Function.identity());
	}

	@Override
	public CompletionStage<?> listFences(MigrationCommand.ListFences list) {
		return this.commands.timed(KeyspaceScanner.fences(this.connection, list.cursor()), Function.identity());
	}

	@Override
	public CompletionStage<?> raiseFences(MigrationCommand.RaiseFences raise) {
		byte[][] keys = new byte[raise.fences().size()][];
		byte[][] epochs = new byte[keys.length][];
		Arrays.setAll(keys, (i) -> Utf8.bytes(ReservedKeys.FENCE + raise.fences().get(i).scope()));
		Arrays.setAll(epochs, (i) -> DecimalNumbers.encode(raise.fences().get(i).epoch()));
		return (keys.length == 0) ? CompletableFuture.completedFuture(true)
				: this.commands.timed(MigrationScripts.FENCES.run(this.connection, keys, epochs), (done) -> true);
	}

	@Override
	public CompletionStage<?> closeConnections(MigrationCommand.CloseConnections close) {
		return this.commands.timed(ConnectionNames.closeOthers(this.connection.commands(), close), Function.identity());
	}

	@Override
	public CompletionStage<?> drain(MigrationCommand.Drain drain) {
		// The server executes the commands of a connection in order, so all earlier ones
		// have ended when it answers the ping.
		return this.commands.timed(this.connection.commands().ping(), (pong) -> true);
	}

	@Override
	public CompletionStage<?> peek(MigrationCommand.Peek peek) {
		return run(MigrationScripts.PEEK, peek.guard(), withMarks(peek.keys()),
				List.of(DecimalNumbers.encode(peek.maxBytes())),
				(List<Object> responses) -> responses.stream().map((response) -> peeked((List<?>) response)).toList());
	}

	@Override
	public CompletionStage<?> stage(MigrationCommand.Stage stage) {
		List<byte[]> keys = new ArrayList<>();
		List<byte[]> arguments = new ArrayList<>();
		for (MigrationCommand.Staging staging : stage.copies()) {
			KeyCopy copy = staging.copy();
			keys.add(Utf8.bytes(ReservedKeys.STAGE + staging.token()));
			Collections.addAll(arguments, kind(copy), copy.bytes(),
					DecimalNumbers.encode((copy.remaining() == KeyCopy.NEVER) ? 0 : copy.remaining()));
		}
		return run(MigrationScripts.STAGE, stage.guard(), keys, arguments, (done) -> true);
	}

	@Override
	public CompletionStage<?> mark(MigrationCommand.Mark mark) {
		List<byte[]> keys = withMarks(mark.markings().stream().map(MigrationCommand.Marking::key).toList());
		List<byte[]> arguments = new ArrayList<>();
		for (MigrationCommand.Marking marking : mark.markings()) {
			Collections.addAll(arguments, kind(marking.seen()), marking.seen().bytes(),
					DecimalNumbers.encode(marking.seen().expiresAt()), Utf8.bytes(marking.token()));
		}
		return run(MigrationScripts.MARK, mark.guard(), keys, arguments,
				(List<Object> responses) -> responses.stream().map((response) -> (Long) response == 1).toList());
	}

	@Override
	public CompletionStage<?> promote(MigrationCommand.Promote promote) {
		List<byte[]> keys = new ArrayList<>();
		for (KeyMove move : promote.moves()) {
			Collections.addAll(keys, Utf8.bytes(ReservedKeys.STAGE + move.token()), move.key());
		}
		return run(MigrationScripts.PROMOTE, promote.guard(), keys, List.of(flag(promote.settling())), (done) -> true);
	}

	@Override
	public CompletionStage<?> unmark(MigrationCommand.Unmark unmark) {
		List<byte[]> keys = unmark.moves().stream().map((move) -> StepCodec.markKey(move.key())).toList();
		List<byte[]> arguments = new ArrayList<>(List.of(flag(unmark.settling())));
		unmark.moves().forEach((move) -> arguments.add(Utf8.bytes(move.token())));
		return run(MigrationScripts.UNMARK, unmark.guard(), keys, arguments, (done) -> true);
	}

	@Override
	public CompletionStage<?> discard(MigrationCommand.Discard discard) {
		List<byte[]> keys = withMarks(discard.keys());
		discard.tokens().forEach((token) -> keys.add(Utf8.bytes(ReservedKeys.STAGE + token)));
		return run(MigrationScripts.DISCARD, discard.guard(), keys, List.of(flag(discard.keys().isEmpty())),
				(done) -> true);
	}

	/** Returns each key followed by the key of its mark. */
	private static List<byte[]> withMarks(List<byte[]> keys) {
		List<byte[]> all = new ArrayList<>();
		keys.forEach((key) -> Collections.addAll(all, key, StepCodec.markKey(key)));
		return all;
	}

	private <T, R> CompletionStage<R> run(Script script, Guard guard, List<byte[]> keys, List<byte[]> arguments,
			Function<T, R> mapper) {
		List<byte[]> allKeys = new ArrayList<>(List.of(NODE));
		allKeys.addAll(keys);
		List<byte[]> all = new ArrayList<>(List.of(Utf8.bytes(guard.pool()), MigrationScripts.id(guard)));
		all.addAll(arguments);
		return guarded(guard,
				script.<T>run(this.connection, allKeys.toArray(byte[][]::new), all.toArray(byte[][]::new)), mapper);
	}

	private <T, R> CompletionStage<R> guarded(Guard guard, CompletionStage<T> response, Function<T, R> mapper) {
		return this.commands.timed(Script.mapRefusal(response, MigrationScripts.REFUSED,
				(record) -> new PhaseMismatchException(this.node, guard, record)), mapper);
	}

	static Optional<NodeRecord> record(byte @Nullable [] text) {
		return Optional.ofNullable(text).map((bytes) -> NodeRecord.parse(Utf8.text(bytes)));
	}

	private static Map<String, NodeRecord> records(Map<byte[], byte[]> fields) {
		Map<String, NodeRecord> records = new HashMap<>();
		fields.forEach((pool, text) -> records.put(Utf8.text(pool), NodeRecord.parse(Utf8.text(text))));
		return records;
	}

	private static SourceKeyState peeked(List<?> response) {
		if (response.size() < 4) {
			boolean marked = !response.isEmpty() && response.get(0) instanceof byte[];
			return marked ? new SourceKeyState(null, Utf8.text((byte[]) response.get(0))) : SourceKeyState.ABSENT;
		}
		boolean string = "string".equals(Utf8.text((byte[]) response.get(0)));
		long remainingMillis = (Long) response.get(3);
		Kind format = string ? Kind.STRING : Kind.REDIS_DUMP;
		long ttlMillis = (remainingMillis < 0) ? KeyCopy.NEVER : Math.max(1, remainingMillis);
		return new SourceKeyState(new KeyCopy(format, (byte[]) response.get(1), (Long) response.get(2), ttlMillis),
				null);
	}

	private static byte[] kind(KeyCopy copy) {
		return (copy.kind() == Kind.STRING) ? STRING : DUMP;
	}

	private static byte[] flag(boolean flag) {
		return DecimalNumbers.encode(flag ? 1 : 0);
	}

}

package dev.sm.internal.cache;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import dev.sm.internal.cache.topology.RecordContent;
import dev.sm.internal.storage.Utf8;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.RaiseRecord;
import dev.sm.storage.MigrationCommand.ScanKeys;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.NodeUnavailableException;
import dev.sm.storage.ScanPage;

import org.springframework.util.Assert;

import static dev.sm.internal.storage.TestCommands.putOf;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * A memory node that answers on the caller's thread, unless a test intercepts a command.
 * Each interception applies to one command, in the order in which they were added. The
 * methods that read and write the node's data bypass the interceptions.
 */
public final class ManualNode implements NodeStorage {

	/** Code that sends more commands than this is in an endless loop. */
	private static final int MAX_COMMANDS = 2_000;

	private final List<Interception> interceptions = new ArrayList<>();

	private final List<NodeCommand<?>> received = new ArrayList<>();

	private final NodeStorage memory;

	ManualNode(String id, SimulatedTime time) {
		this.memory = new MemoryNodeFactory(() -> TimeUnit.NANOSECONDS.toMillis(time.now()))
			.create(new NodeConfig(id, "memory:", null, null, Duration.ofMinutes(1), null));
	}

	public void beforeNext(Class<?> type, Runnable action) {
		intercept(type, (command) -> {
			action.run();
			return this.memory.execute(command);
		});
	}

	public void answerNext(Class<?> type, Object response) {
		intercept(type, (command) -> CompletableFuture.completedFuture(response));
	}

	public void failNext(Class<?> type, NodeException failure) {
		intercept(type, (command) -> CompletableFuture.failedFuture(failure));
	}

	/** Fails the next command of a type without executing it. */
	public void loseNext(Class<?> type) {
		failNext(type, connectionLost());
	}

	/** Fails the next command of a type after executing it. */
	public void loseNextResponse(Class<?> type) {
		intercept(type, (command) -> this.memory.execute(command)
			.thenCompose((response) -> CompletableFuture.failedFuture(connectionLost())));
	}

	/** Keeps the next command of a type on the network until the test delivers it. */
	public DelayedCommand delayNext(Class<?> type) {
		CompletableFuture<Void> delivered = new CompletableFuture<>();
		Interception delay = intercept(type, (command) -> delivered.thenCompose((now) -> this.memory.execute(command)));
		return () -> {
			assertThat(this.interceptions).as("interceptions whose command was never sent").doesNotContain(delay);
			delivered.complete(null);
		};
	}

	private Interception intercept(Class<?> type, Function<NodeCommand<?>, CompletionStage<?>> handler) {
		Interception interception = new Interception(type, handler);
		this.interceptions.add(interception);
		return interception;
	}

	public <C> List<C> received(Class<C> type) {
		return this.received.stream().filter(type::isInstance).map(type::cast).toList();
	}

	public void put(String key, String value) {
		run(putOf(Utf8.bytes(key), Utf8.bytes(value)));
	}

	public String get(String key) {
		byte[] value = run(NodeCommand.Get.of(Utf8.bytes(key))).get(0);
		return (value != null) ? Utf8.text(value) : null;
	}

	public void enter(long migrationId, Stage stage) {
		String placement = new RecordContent("node:digest", "", "").format();
		run(new RaiseRecord(ManualPool.NAME, new NodeRecord(migrationId, stage, placement)));
	}

	public Optional<NodeRecord> record() {
		return run(new MigrationCommand.ReadRecord(ManualPool.NAME));
	}

	public KeyspacePage content() {
		return run(new ScanKeys(ManualPool.NAME, ScanPage.START, new byte[0], 10_000));
	}

	public List<Fence> fences() {
		return run(new MigrationCommand.ListFences(ScanPage.START)).fences();
	}

	public <R> R run(NodeCommand<R> command) {
		return this.memory.execute(command).toCompletableFuture().join();
	}

	@Override
	@SuppressWarnings("unchecked")
	public <R> CompletionStage<R> execute(NodeCommand<R> command) {
		Assert.state(this.received.size() < MAX_COMMANDS, "too many commands");
		this.received.add(command);
		for (int i = 0; i < this.interceptions.size(); i++) {
			if (this.interceptions.get(i).type().isInstance(command)) {
				return (CompletionStage<R>) this.interceptions.remove(i).handler().apply(command);
			}
		}
		return this.memory.execute(command);
	}

	@Override
	public void close() {
		this.memory.close();
	}

	private static NodeException connectionLost() {
		return new NodeUnavailableException("the connection was lost", null);
	}

	/** A command that is on its way to the node. */
	public interface DelayedCommand {

		void deliver();

	}

	private record Interception(Class<?> type, Function<NodeCommand<?>, CompletionStage<?>> handler) {
	}

}

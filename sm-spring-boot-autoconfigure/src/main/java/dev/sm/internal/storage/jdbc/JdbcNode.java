package dev.sm.internal.storage.jdbc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeStorage;

/**
 * Client of a database node.
 */
final class JdbcNode implements NodeStorage {

	private final String id;

	private final JdbcConnections connections;

	private final JdbcCommandExecutor driver;

	private final JdbcErrors errors;

	JdbcNode(String id, JdbcConnections connections, JdbcCommandExecutor driver, JdbcErrors errors) {
		this.id = id;
		this.connections = connections;
		this.driver = driver;
		this.errors = errors;
	}

	@Override
	public <R> CompletionStage<R> execute(NodeCommand<R> command) {
		CompletableFuture<R> answer = new CompletableFuture<>();
		this.driver.execute(command).whenComplete((value, error) -> {
			if (error != null) {
				answer.completeExceptionally(this.errors.translate(error));
			}
			else {
				answer.complete(value);
			}
		});
		return answer;
	}

	/**
	 * Returns the native operations, a {@code JdbcOperations} with auto-commit and
	 * connections of its own.
	 */
	@Override
	public Object nativeOperations() {
		return this.connections.operations();
	}

	@Override
	public void close() {
		this.driver.close();
	}

	@Override
	public String toString() {
		return "JdbcNode[" + this.id + "]";
	}

}

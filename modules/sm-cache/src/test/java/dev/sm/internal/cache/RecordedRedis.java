package dev.sm.internal.cache;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.storage.redis.RedisNodeFactory;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;

/** Real Redis nodes whose commands a test can count and intercept. */
public final class RecordedRedis implements NodeFactory {

	private final NodeFactory redis = new RedisNodeFactory();

	private final List<NodeCommand<?>> commands = new CopyOnWriteArrayList<>();

	private final AtomicReference<Interception> next = new AtomicReference<>();

	/** Returns the commands with keys that an action sends. Each is one round trip. */
	public List<NodeCommand<?>> sentBy(Runnable action) {
		this.commands.clear();
		action.run();
		return List.copyOf(this.commands);
	}

	/** Intercepts the next command with keys. */
	public void intercept(Interception interception) {
		this.next.set(interception);
	}

	@Override
	public Set<String> schemes() {
		return this.redis.schemes();
	}

	@Override
	public NodeStorage create(NodeConfig config) {
		NodeStorage node = this.redis.create(config);
		return new NodeStorage() {

			@Override
			@SuppressWarnings("unchecked")
			public <R> CompletionStage<R> execute(NodeCommand<R> command) {
				if (command.keys().isEmpty()) {
					return node.execute(command);
				}
				RecordedRedis.this.commands.add(command);
				Interception interception = RecordedRedis.this.next.getAndSet(null);
				return (interception != null) ? (CompletionStage<R>) interception.apply(() -> node.execute(command))
						: node.execute(command);
			}

			@Override
			public void close() {
				node.close();
			}

		};
	}

	/** Receives what executes the command, and returns the response for the pool. */
	public interface Interception extends Function<Supplier<CompletionStage<?>>, CompletionStage<?>> {

	}

}

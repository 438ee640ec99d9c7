package dev.sm.internal.operations.operator;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import dev.sm.internal.state.ValueView;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * What the instance that has an operator's request asks of an owner. It travels as JSON
 * through the port of calls, so a later release may add components, but not rename any.
 * Use the factory methods, which leave empty the components that a type does not need.
 *
 * @param value the JSON that a repair sets; {@code null} removes the value
 * @param version the version that a repair replaces
 * @param overwrite whether a repair replaces any other version too; {@code null} from a
 * release that lacks this component
 */
record OperatorKeyCommand(Type type, String service, String shard, String key, String state, @Nullable String value,
		long version, @Nullable Boolean overwrite) {

	/** The target of a request whose body is a command. */
	static final String TARGET = "keys";

	static OperatorKeyCommand traffic(String service) {
		return withoutValue(Type.TRAFFIC, service, "", "", "");
	}

	static OperatorKeyCommand reload(String service, String state) {
		return withoutValue(Type.RELOAD, service, "", "", state);
	}

	static OperatorKeyCommand read(String service, KeyView key) {
		return withoutValue(Type.READ, service, key.shard(), key.key(), "");
	}

	static OperatorKeyCommand erase(String service, KeyView key) {
		return withoutValue(Type.ERASE, service, key.shard(), key.key(), "");
	}

	static OperatorKeyCommand repair(String service, KeyView key, String state, @Nullable String value, long version,
			boolean overwrite) {
		return new OperatorKeyCommand(Type.REPAIR, service, key.shard(), key.key(), state, value, version, overwrite);
	}

	private static OperatorKeyCommand withoutValue(Type type, String service, String shard, String key, String state) {
		return new OperatorKeyCommand(type, service, shard, key, state, null, 0, false);
	}

	/**
	 * Sends this command on a new thread. So a frozen instance costs the operator only
	 * the timeout, and a repair on this instance sees nothing of the web request's
	 * thread.
	 * @param peer {@code null} if the instance has no port
	 * @return fails with a {@link RequestFailedException}
	 */
	<T> CompletableFuture<T> send(String instance, @Nullable Peer peer, Class<T> answerType) {
		return CompletableFuture
			.supplyAsync(() -> exchange(peer), (task) -> Threads.create("sm-operator", task).start())
			.completeOnTimeout(Reply.of(Outcome.UNKNOWN, "it was silent for " + this.type.timeoutSeconds + " s"),
					this.type.timeoutSeconds, TimeUnit.SECONDS)
			.thenApply((reply) -> switch (reply.outcome()) {
				case RETURNED -> JsonMapper.shared().readValue(reply.body(), answerType);
				case THREW -> {
					Failure failure = JsonMapper.shared().readValue(reply.body(), Failure.class);
					throw new RequestFailedException(failure.status(), failure.message());
				}
				default -> throw RequestFailedException.unavailable("the instance '" + instance + "' gave no answer: "
						+ ((reply.outcome() == Outcome.UNKNOWN) ? reply.reason() : "it is starting or stopping"));
			});
	}

	private Reply exchange(@Nullable Peer peer) {
		if (peer == null) {
			return Reply.of(Outcome.UNKNOWN, "no port of it is known. Check 'sm.peers.port'");
		}
		try {
			return peer.exchange(new Request(TARGET, Map.of(), JsonMapper.shared().writeValueAsBytes(this)));
		}
		catch (IOException ex) {
			return Reply.of(Outcome.UNKNOWN, ex.toString());
		}
	}

	/** What a command does, and how long its sender waits. */
	enum Type {

		TRAFFIC(3), READ(5), RELOAD(10), REPAIR(30), ERASE(30);

		private final int timeoutSeconds;

		Type(int timeoutSeconds) {
			this.timeoutSeconds = timeoutSeconds;
		}

	}

	/** The answer to a read: a key's value in each state, by the state's name. */
	record Values(Map<String, ValueView> states) {
	}

	/** A {@link RequestFailedException} on its way back. */
	record Failure(int status, String message) {
	}

}

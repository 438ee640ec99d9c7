package dev.sm.internal.cache.node;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand.Resp;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.RespValue;

/**
 * Finds out whether a node is a single Redis server, on which one script can use any two
 * keys. A cluster rejects such a script. A proxy that spreads keys over several servers
 * may run it on the server of the first key, where no other command would find the second
 * key. Thread-safe.
 */
final class ScriptSupport {

	/**
	 * Such a proxy has no server to send {@code CLIENT ID} to. The two keys of the script
	 * are in different slots of a cluster.
	 */
	private static final Resp PROBE = new Resp(
			List.of(words("CLIENT", "ID"),
					words("EVAL", "return 1", "2", ReservedKeys.LEASE + "a", ReservedKeys.LEASE + "b")),
			false, List.of(), false);

	private final NodeStorage storage;

	private final AtomicReference<State> state;

	ScriptSupport(NodeStorage storage, boolean redis) {
		this.storage = storage;
		this.state = new AtomicReference<>(redis ? State.UNKNOWN : State.UNSUPPORTED);
	}

	/** Does not block. The first call asks the node, and so returns false. */
	boolean isConfirmed() {
		if (this.state.get() == State.UNKNOWN && this.state.compareAndSet(State.UNKNOWN, State.ASKING)) {
			Futures.send(() -> this.storage.execute(PROBE))
				.thenApply((replies) -> replies.values().stream().allMatch(ScriptSupport::isNumber) ? State.SUPPORTED
						: State.UNSUPPORTED)
				.exceptionally(
						(failure) -> NodeExceptionTranslator.responded(failure) ? State.UNSUPPORTED : State.UNKNOWN)
				.thenAccept(this.state::set);
		}
		return this.state.get() == State.SUPPORTED;
	}

	private static boolean isNumber(RespValue reply) {
		return reply.type() == RespValue.Type.INTEGER;
	}

	private static List<byte[]> words(String... words) {
		return Stream.of(words).map(Utf8::bytes).toList();
	}

	private enum State {

		UNKNOWN, ASKING, SUPPORTED, UNSUPPORTED

	}

}

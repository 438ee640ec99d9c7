package dev.sm.internal.operations.operator;

import java.sql.Connection;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Permits.Permit;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import dev.sm.internal.state.StateRuntime;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.dao.OptimisticLockingFailureException;

/**
 * The owner's side of {@linkplain OperatorKeyCommand commands}. They wait in no queue of
 * calls, so that an operator can see a key that is overloaded. Their sender has checked
 * the operator's role. Thread-safe.
 */
public final class KeyCommandHandler implements Peer {

	/** Takes the requests that are not commands. */
	private final Peer calls;

	private final ShardingRuntime runtime;

	private final StateRuntime states;

	private final Supplier<KeyedStates> eraser;

	private final KeyTraffic traffic;

	public KeyCommandHandler(Peer calls, ShardingRuntime runtime, StateRuntime states, Supplier<KeyedStates> eraser,
			KeyTraffic traffic) {
		this.calls = calls;
		this.runtime = runtime;
		this.states = states;
		this.eraser = eraser;
		this.traffic = traffic;
	}

	@Override
	public Connection connect() {
		return (request) -> request.target().equals(OperatorKeyCommand.TARGET) ? handle(request)
				: this.calls.exchange(request);
	}

	private Reply handle(Request request) {
		JsonMapper json = JsonMapper.shared();
		try {
			OperatorKeyCommand command = json.readValue(request.body(), OperatorKeyCommand.class);
			Object answer = switch (command.type()) {
				case TRAFFIC -> this.traffic.report();
				case READ -> asOwner(command, this::read);
				case RELOAD -> this.states.reload(command.service(), command.state());
				case REPAIR -> asOwner(command, this::repair);
				case ERASE -> asOwner(command, this::erase);
			};
			return new Reply(Outcome.RETURNED, json.writeValueAsBytes(answer));
		}
		catch (RuntimeException ex) {
			RequestFailedException failure = translate(ex);
			return new Reply(Outcome.THREW, json.writeValueAsBytes(
					new OperatorKeyCommand.Failure(failure.status(), String.valueOf(failure.getMessage()))));
		}
	}

	private static RequestFailedException translate(RuntimeException ex) {
		if (ex instanceof OptimisticLockingFailureException) {
			return RequestFailedException.conflict("the value has changed since it was shown. Read it again");
		}
		if (ex instanceof RequestFailedException || ex instanceof IllegalArgumentException) {
			return RequestFailedException.of(ex);
		}
		// Only the class, because this text is logged, and a driver may quote the value.
		return RequestFailedException.unavailable("the owner has failed with " + ex.getClass().getSimpleName());
	}

	/** Runs a command with a permit for calls, so that a handoff waits for it. */
	private @Nullable Object asOwner(OperatorKeyCommand command, Function<OperatorKeyCommand, Object> action) {
		Permit permit = this.runtime.manager(command.service())
			.held(command.shard())
			.map((shard) -> ManagedShard.of(shard).calls().tryAcquire(false))
			.orElseThrow(() -> RequestFailedException.conflict("the key's shard is moving. Try again"));
		try (permit) {
			return CurrentShard.runFor(permit.shard(), () -> action.apply(command));
		}
	}

	private OperatorKeyCommand.Values read(OperatorKeyCommand command) {
		return new OperatorKeyCommand.Values(OperatorService.byName(this.states.names(command.service()),
				(state) -> this.states.view(command.service(), state, command.key())));
	}

	private boolean erase(OperatorKeyCommand command) {
		this.eraser.get().forService(command.service()).erase(command.key());
		return true;
	}

	private boolean repair(OperatorKeyCommand command) {
		List<String> declared = this.states.names(command.service());
		if (!declared.contains(command.state())) {
			throw RequestFailedException.unknown("state", command.state(), declared);
		}
		Long version = Boolean.TRUE.equals(command.overwrite()) ? null : command.version();
		this.states.repair(command.service(), command.state(), command.key(), command.value(), version);
		return true;
	}

}

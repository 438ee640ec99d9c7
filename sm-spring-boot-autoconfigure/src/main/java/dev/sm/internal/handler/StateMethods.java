package dev.sm.internal.handler;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.ownership.HandoffBlockedException;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateBuffer;
import dev.sm.internal.state.StateParts;
import dev.sm.internal.state.StateValues;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Caller of the handler methods that take or leave state. Thread-safe for different
 * shards.
 */
final class StateMethods {

	private final Map<HandlerEvent, HandlerMethod> methods;

	private final ShardStates states;

	private final boolean leavesState;

	/** The shards that were prepared, and not added or dropped since. */
	private final Set<String> prepared = ConcurrentHashMap.newKeySet();

	StateMethods(HandlerMethods methods, ShardStates states) {
		this.methods = methods.byEvent();
		this.leavesState = methods.leaveState();
		this.states = states;
	}

	boolean leavesState() {
		return this.leavesState;
	}

	boolean takesState() {
		return stateType(HandlerEvent.ADD) != null;
	}

	void prepare(Shard shard) throws Exception {
		try {
			if (takesState()) {
				this.states.offers().ask(shard, false);
			}
		}
		catch (HandoffBlockedException ex) {
			this.states.report().blocked(shard, String.valueOf(ex.getMessage()), ex.getCause());
			throw ex;
		}
		this.states.report().clear(shard);
		if (this.methods.containsKey(HandlerEvent.PREPARE)) {
			this.prepared.add(shard.id());
			read(HandlerEvent.PREPARE, shard, null);
		}
	}

	/**
	 * Whether the handler may have loaded something for a shard that it has not added.
	 */
	boolean isPrepared(Shard shard) {
		return this.prepared.contains(shard.id());
	}

	/** Adds a shard, and returns the result of the handler. */
	@Nullable Object add(Shard shard, byte @Nullable [] handed) throws Exception {
		StateBuffer state = takesState() ? this.states.take(shard, handed) : null;
		try {
			Object result = addWith(shard, (state != null) ? StateParts.of(state) : null);
			if (takesState()) {
				this.states.report().measured(shard, (state != null) ? state.length() : 0);
			}
			return result;
		}
		catch (Exception ex) {
			if (state != null && handed != null) {
				rescue(shard, state, ex);
			}
			throw ex;
		}
		finally {
			this.prepared.remove(shard.id());
		}
	}

	private @Nullable Object addWith(Shard shard, @Nullable StateParts parts) throws Exception {
		if (parts != null && parts.changes() != null) {
			throw new IllegalStateException(
					"the state of shard '" + shard.id() + "' is a snapshot with changes, which a handler cannot take");
		}
		return read(HandlerEvent.ADD, shard, (parts != null) ? parts.snapshot() : null);
	}

	/** Saves a state that could not be added, because all instances may fail alike. */
	private void rescue(Shard shard, StateBuffer state, Exception failure) {
		this.states.report()
			.blocked(shard,
					"@OnShardAdd fails with " + failure.getClass().getSimpleName()
							+ (this.states.repository().hasStore() ? ""
									: ". Without 'sm.shards.state-store', it is lost if all instances fail"),
					null);
		try {
			if (shard.held()) {
				this.states.repository().put(shard, state);
			}
		}
		catch (IOException ex) {
			failure.addSuppressed(ex);
		}
	}

	/**
	 * Drops a shard that was added.
	 * @param offered the latest snapshot, if a next owner may have it
	 * @return the bytes for the next owner, or {@code null}
	 */
	byte @Nullable [] release(Shard shard, @Nullable StateBuffer offered) throws Exception {
		if (!this.leavesState) {
			drop(shard);
			return null;
		}
		StateBuffer state = (offered != null) ? offered : new StateBuffer();
		try {
			StateParts parts = (offered != null) ? appendChanges(shard, state) : writeAll(shard, state);
			if (parts == null) {
				return null;
			}
			parts.finish();
			return this.states.handOver(shard, state);
		}
		catch (Exception ex) {
			this.states.withdraw(state);
			this.states.report().lost(shard, "writing it failed with " + ex.getClass().getSimpleName());
			throw ex;
		}
		finally {
			this.states.forgetIncoming(shard);
		}
	}

	private StateParts appendChanges(Shard shard, StateBuffer snapshot) throws Exception {
		StateParts parts = StateParts.whole(snapshot);
		write(HandlerEvent.DROP, shard, snapshot);
		return parts;
	}

	private @Nullable StateParts writeAll(Shard shard, StateBuffer state) throws Exception {
		HandlerMethod drop = this.methods.get(HandlerEvent.DROP);
		boolean returned;
		if (drop != null && drop.leavesState()) {
			returned = write(HandlerEvent.DROP, shard, state);
		}
		else {
			try {
				returned = write(HandlerEvent.SNAPSHOT, shard, state);
			}
			finally {
				drop(shard);
			}
		}
		return (returned || state.length() > 0) ? StateParts.whole(state) : null;
	}

	/** Drops a shard, and ignores the state that the handler leaves. */
	void drop(Shard shard) throws Exception {
		this.prepared.remove(shard.id());
		this.states.forgetIncoming(shard);
		HandlerMethod drop = this.methods.get(HandlerEvent.DROP);
		if (drop != null) {
			drop.invoke(shard, OutputStream.nullOutputStream());
		}
	}

	/** Calls a method that leaves state, and returns whether it returned a value. */
	boolean write(HandlerEvent event, Shard shard, OutputStream target) throws Exception {
		HandlerMethod method = this.methods.get(event);
		Object returned = (method != null) ? method.invoke(shard, target) : null;
		if (method != null && returned != null) {
			target.write(encode(returned, method.returnType()));
		}
		return returned != null;
	}

	private byte[] encode(Object value, Type declared) {
		Type taken = takenValue();
		if (taken != null) {
			return StateValues.encode(value, declared, taken);
		}
		return StateValues.encode(value, StateValues.isValue(value.getClass()) ? declared : value.getClass());
	}

	/** The type that the add method takes, unless that is text, bytes or a stream. */
	private @Nullable Type takenValue() {
		Type type = stateType(HandlerEvent.ADD);
		return (type != null && type != InputStream.class && StateValues.isValue(type)) ? type : null;
	}

	private @Nullable Object read(HandlerEvent event, Shard shard, @Nullable InputStream state) throws Exception {
		HandlerMethod method = this.methods.get(event);
		Type type = stateType(event);
		Object value = (type == null || state == null) ? null : (type == InputStream.class)
				? new BufferedInputStream(state) : StateValues.decode(state.readAllBytes(), type);
		return (method != null) ? method.invoke(shard, value) : null;
	}

	private @Nullable Type stateType(HandlerEvent event) {
		HandlerMethod method = this.methods.get(event);
		return (method != null) ? method.stateType() : null;
	}

}

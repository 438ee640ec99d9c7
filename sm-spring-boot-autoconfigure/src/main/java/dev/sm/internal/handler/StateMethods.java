package dev.sm.internal.handler;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.ownership.HandoffBlockedException;
import dev.sm.internal.ownership.Tenure;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateBuffer;
import dev.sm.internal.state.StateParts;
import dev.sm.internal.state.StateValues;
import dev.sm.internal.state.keyed.KeyedEntries;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.scheduling.TaskScheduler;

/**
 * Caller of the handler methods that take or leave state. It joins their state with the
 * keyed entries of the shard, and parts them again. Thread-safe for different shards.
 */
final class StateMethods {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	private static final String KEYED_ONLY = "The keyed states are complete, and the handler starts with its last snapshot, if any";

	private final Map<HandlerEvent, HandlerMethod> methods;

	private final ShardStates states;

	private final boolean leavesState;

	/** The shards that were prepared, and not added or dropped since. */
	private final Set<String> prepared = ConcurrentHashMap.newKeySet();

	/**
	 * The states that a handler without a snapshot method has started with. They are its
	 * part of the snapshots, which would otherwise replace them in the state store.
	 */
	private final Map<String, StateBuffer> started = new ConcurrentHashMap<>();

	/** The shards whose snapshot method runs, perhaps beyond its timeout. */
	private final Set<String> snapshotting = ConcurrentHashMap.newKeySet();

	private final KeyedPart keyed;

	private final HandlerValues values;

	StateMethods(HandlerMethods methods, ShardStates states, KeyedPart keyed) {
		this.keyed = keyed;
		this.methods = methods.byEvent();
		this.leavesState = methods.leaveState();
		this.states = states;
		this.values = new HandlerValues(this.methods, states);
	}

	HandlerValues values() {
		return this.values;
	}

	boolean leavesState() {
		return this.leavesState || this.keyed.isUsed();
	}

	/** Whether the handler leaves state of its own, beside the keyed entries. */
	boolean leavesOwnState() {
		return this.leavesState;
	}

	boolean takesState() {
		return stateType(HandlerEvent.ADD) != null || this.keyed.isUsed();
	}

	void prepare(Shard shard) throws Exception {
		try {
			if (takesState()) {
				this.keyed.prepare(shard, this.states.offers().ask(shard, this.keyed.isUsed()));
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

	/** Returns the state for an add, which is fetched once for each epoch. */
	@Nullable StateBuffer take(Shard shard, byte @Nullable [] handed) throws IOException, InterruptedException {
		boolean wanted = takesState() || (this.keyed.isPossible() && (handed != null || this.states.mayHave(shard)));
		return wanted ? this.states.take(shard, handed) : null;
	}

	/** Adds a shard, and returns the result of the handler. */
	@Nullable Object add(Shard shard, byte @Nullable [] handed) throws Exception {
		StateBuffer state = take(shard, handed);
		try {
			StateParts parts = (state != null) ? StateParts.of(state) : null;
			this.keyed.add(shard, parts);
			if (parts != null && parts.handlerFailed()) {
				this.states.report().lost(shard, "the handler of its last owner failed. " + KEYED_ONLY);
			}
			noteStart(shard, (parts != null) ? parts.handler() : null);
			Object result = read(HandlerEvent.ADD, shard, (parts != null) ? parts.handler() : null);
			this.keyed.open(shard);
			if (takesState()) {
				this.states.report().measured(shard, (state != null) ? state.length() : 0);
			}
			return result;
		}
		catch (Exception | Error ex) {
			this.keyed.remove(shard);
			if (state != null) {
				rescue(shard, ex);
			}
			throw ex;
		}
		finally {
			this.prepared.remove(shard.id());
		}
	}

	private void noteStart(Shard shard, @Nullable InputStream state) throws IOException {
		forgetStart(shard);
		if (state == null) {
			return;
		}
		if (!this.leavesState && stateType(HandlerEvent.ADD) == null) {
			this.states.report().lost(shard, "its last owner left a handler's state, and this release takes none");
		}
		else if (this.leavesState && !this.methods.containsKey(HandlerEvent.SNAPSHOT) && this.keyed.isPossible()
				&& !this.states.repository().snapshotInterval().isZero()) {
			state.transferTo(this.started.computeIfAbsent(shard.id(), (id) -> new StateBuffer()));
		}
	}

	private void forgetStart(Shard shard) {
		StateBuffer state = this.started.remove(shard.id());
		if (state != null) {
			state.delete();
		}
	}

	/** Saves a state that could not be added, because all instances may fail alike. */
	private void rescue(Shard shard, Throwable failure) {
		this.states.report()
			.blocked(shard,
					"@OnShardAdd fails with " + failure.getClass().getSimpleName()
							+ (this.states.repository().hasStore() ? ""
									: ". Without 'sm.shards.state-store', it is lost if all instances fail"),
					null);
		try {
			this.states.rescue(shard);
		}
		catch (IOException ex) {
			failure.addSuppressed(ex);
		}
	}

	/**
	 * Drops a shard that was added.
	 * @param offered the latest snapshot of its entries, if a next owner may have it
	 * @return the bytes for the next owner, or {@code null}
	 * @throws HandoffBlockedException if the handler's value cannot move
	 */
	byte @Nullable [] release(Shard shard, @Nullable StateBuffer offered) throws Exception {
		return this.keyed.drop(shard, () -> dropAndHandOver(shard, offered));
	}

	private byte @Nullable [] dropAndHandOver(Shard shard, @Nullable StateBuffer offered) throws Exception {
		KeyedEntries entries = this.keyed.entries(shard);
		if (!leavesState() && entries.isEmpty()) {
			drop(shard);
			return null;
		}
		ShardSnapshots.Writer handler = dropOrRefuse(shard, entries, offered);
		forgetStart(shard);
		StateBuffer state = (offered != null) ? offered : new StateBuffer();
		try {
			StateParts parts = dropBeside(entries, shard, handler, state);
			if (parts == null) {
				this.states.withdraw(state);
				return this.states.handOver(shard, besideLastSnapshot(shard, entries));
			}
			if (!parts.hasHandler() && entries.isEmpty()) {
				this.states.withdraw(state);
				return this.states.handOver(shard, null);
			}
			if (offered != null) {
				entries.writeChanges(state);
			}
			else {
				entries.write(state);
			}
			parts.finish();
			return this.states.handOver(shard, state);
		}
		catch (Exception | Error ex) {
			this.states.withdraw(state);
			this.states.report().lost(shard, "writing it failed with " + ex.getClass().getSimpleName());
			throw ex;
		}
		finally {
			this.states.forgetIncoming(shard);
		}
	}

	/**
	 * Returns the writer of the handler's state. A value is checked before anything ends.
	 */
	private ShardSnapshots.Writer dropOrRefuse(Shard shard, KeyedEntries entries, @Nullable StateBuffer offered)
			throws HandoffBlockedException {
		try {
			HandlerMethod drop = this.methods.get(HandlerEvent.DROP);
			if (this.snapshotting.contains(shard.id()) && (drop == null || !drop.leavesState())) {
				return (target) -> {
					write(HandlerEvent.DROP, shard, target);
					throw new TimeoutException("an earlier snapshot has not returned");
				};
			}
			ShardSnapshots.Writer value = this.values.drop(shard);
			return (value != null) ? value : (target) -> writeAndDrop(shard, target);
		}
		catch (HandoffBlockedException ex) {
			if (offered != null) {
				this.states.withdraw(offered);
				entries.forgetSnapshot();
			}
			throw ex;
		}
	}

	/**
	 * Calls the handler, and then ends all updates. A failure of the handler does not
	 * take the entries with it.
	 * @return the parts so far, or {@code null} if the handler has lost its state
	 */
	private @Nullable StateParts dropBeside(KeyedEntries entries, Shard shard, ShardSnapshots.Writer handler,
			StateBuffer state) throws Exception {
		StateParts parts = StateParts.afterSnapshot(state);
		try {
			return parts.afterHandler(handler.write(state));
		}
		catch (Exception | Error ex) {
			entries.close();
			boolean lost = this.leavesState && !Tenure.isRemoved(shard);
			// no entries are a state too: the last snapshot may have removed ones
			if (lost && entries.isEmpty() && !this.keyed.isUsed()) {
				throw ex;
			}
			logger.warn("The handler failed to drop shard '{}' of service '{}'", shard.id(), shard.service(), ex);
			if (lost) {
				this.states.report()
					.lost(shard, "its handler failed with " + ex.getClass().getSimpleName() + ". " + KEYED_ONLY);
				return null;
			}
			return parts;
		}
		finally {
			this.keyed.remove(shard);
		}
	}

	/** Without that snapshot, the new state would erase it in the state store. */
	private StateBuffer besideLastSnapshot(Shard shard, KeyedEntries entries) throws IOException {
		StateBuffer state = new StateBuffer();
		StateParts parts = StateParts.afterSnapshot(state);
		try {
			parts = parts.afterFailure(this.states.repository().copyHandler(shard, state));
		}
		catch (IOException | RuntimeException ex) {
			if (entries.isEmpty()) {
				throw ex;
			}
			logger.warn("Could not read the last snapshot of shard '{}': {}", shard.id(), ex.toString());
			parts = parts.afterFailure(false);
		}
		entries.write(state);
		parts.finish();
		return state;
	}

	private boolean writeAndDrop(Shard shard, OutputStream state) throws Exception {
		HandlerMethod drop = this.methods.get(HandlerEvent.DROP);
		if (drop != null && drop.leavesState()) {
			return write(HandlerEvent.DROP, shard, state);
		}
		boolean written = false;
		try {
			boolean returned = snapshot(shard, state);
			written = this.methods.containsKey(HandlerEvent.SNAPSHOT);
			return returned;
		}
		finally {
			dropAfterSnapshot(shard, state, written);
		}
	}

	/** A snapshot that is complete goes to the next owner, whatever the drop does. */
	private void dropAfterSnapshot(Shard shard, OutputStream state, boolean written) throws Exception {
		try {
			write(HandlerEvent.DROP, shard, state);
		}
		catch (Exception | Error ex) {
			if (!written) {
				throw ex;
			}
			logger.warn("The handler failed to drop shard '{}' of service '{}'", shard.id(), shard.service(), ex);
		}
	}

	/** Drops a shard, and ignores the state that the handler leaves. */
	void drop(Shard shard) throws Exception {
		this.prepared.remove(shard.id());
		discard(shard);
		HandlerMethod drop = this.methods.get(HandlerEvent.DROP);
		if (drop != null) {
			drop.invoke(shard, OutputStream.nullOutputStream());
		}
	}

	/** Forgets what was downloaded or loaded for a shard. */
	void discard(Shard shard) {
		forgetStart(shard);
		this.keyed.remove(shard);
		this.states.forgetIncoming(shard);
	}

	/** Takes a snapshot on another thread, so that one that hangs stops no others. */
	boolean snapshotInTime(Shard shard, OutputStream target, TaskScheduler scheduler) throws Exception {
		// a simulation has no threads
		if (!this.methods.containsKey(HandlerEvent.SNAPSHOT) || !(scheduler instanceof Executor threads)) {
			return snapshot(shard, target);
		}
		SnapshotStream stream = new SnapshotStream(target);
		FutureTask<Boolean> result = new FutureTask<>(() -> {
			if (!this.snapshotting.add(shard.id())) {
				throw new TimeoutException("an earlier snapshot has not returned");
			}
			try {
				return snapshot(shard, stream);
			}
			finally {
				this.snapshotting.remove(shard.id());
			}
		});
		threads.execute(result);
		try {
			return result.get(this.states.handlerTimeout(shard).toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException ex) {
			throw (ex.getCause() instanceof Exception cause) ? cause : ex;
		}
		finally {
			stream.ended = true;
			result.cancel(true);
		}
	}

	/** Writes the handler's snapshot, and returns whether it has left a state. */
	private boolean snapshot(Shard shard, OutputStream target) throws Exception {
		StateBuffer start = this.started.get(shard.id());
		if (start != null) {
			start.open(0).transferTo(target);
			return true;
		}
		return write(HandlerEvent.SNAPSHOT, shard, target);
	}

	/** Calls a method, and returns whether it has left a state, which may be empty. */
	private boolean write(HandlerEvent event, Shard shard, OutputStream target) throws Exception {
		HandlerMethod method = this.methods.get(event);
		Object returned = (method != null) ? method.invoke(shard, target) : null;
		if (method != null && returned != null) {
			target.write(this.values.encode(returned, method));
		}
		return returned != null || stateType(event) != null;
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

	/** Stream that stops a snapshot that ignores its interrupt. */
	private static final class SnapshotStream extends OutputStream {

		private final OutputStream target;

		private volatile boolean ended;

		private SnapshotStream(OutputStream target) {
			this.target = target;
		}

		@Override
		public void write(int b) throws IOException {
			write(new byte[] { (byte) b }, 0, 1);
		}

		@Override
		public void write(byte[] bytes, int offset, int count) throws IOException {
			if (this.ended) {
				throw new IOException("the snapshot has returned, or exceeded 'sm.shards.handler-timeout'");
			}
			this.target.write(bytes, offset, count);
		}

	}

}

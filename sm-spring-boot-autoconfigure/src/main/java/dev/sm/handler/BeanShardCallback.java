package dev.sm.handler;

import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import dev.sm.handler.state.ShardStates;
import dev.sm.handler.state.StateSpool;
import dev.sm.manager.ShardCallback;
import dev.sm.shard.EncodedId;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardLoad;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Shard callback that calls the methods of a handler bean. Scheduled methods and the
 * resources that the handler has returned start after it has added the shard, and stop
 * before it drops the shard.
 */
final class BeanShardCallback implements ShardCallback {

	private final String description;

	private final Map<HandlerEvent, HandlerMethod> methods;

	private final List<ScheduledMethod> scheduled;

	private final Supplier<Scheduling> scheduling;

	private final ShardStates states;

	private final Map<String, Life> lives = new ConcurrentHashMap<>();

	BeanShardCallback(String description, HandlerMethods methods, Supplier<Scheduling> scheduling, ShardStates states) {
		this.description = description;
		this.methods = methods.byEvent();
		this.scheduled = methods.scheduled();
		this.scheduling = scheduling;
		this.states = states;
	}

	@Override
	public @Nullable Collection<ShardSpec> shards() throws Exception {
		HandlerMethod ids = this.methods.get(HandlerEvent.IDS);
		return (ids != null) ? specs(ids.invoke(null, null)) : null;
	}

	/**
	 * Converts the results of the handler to specs. Other values than specs are ids: a
	 * string, a number, a UUID.
	 */
	private Collection<ShardSpec> specs(@Nullable Object ids) {
		if (!(ids instanceof Collection<?> several)) {
			throw new IllegalStateException(
					"@ShardIds of " + this.description + " must return a collection (was null)");
		}
		return several.stream()
			.map((id) -> (id instanceof ShardSpec spec) ? spec : ShardSpec.of(EncodedId.encode(String.valueOf(id))))
			.toList();
	}

	@Override
	public void prepare(Shard shard) throws Exception {
		call(HandlerEvent.PREPARE, shard);
	}

	@Override
	public void add(Shard shard) throws Exception {
		addWith(shard, null);
	}

	@Override
	public void add(Shard shard, byte[] state) throws Exception {
		addWith(shard, state);
	}

	private void addWith(Shard shard, byte @Nullable [] handed) throws Exception {
		HandlerMethod add = this.methods.get(HandlerEvent.ADD);
		Type type = (add != null) ? add.stateType() : null;
		StateSpool state = (type != null) ? this.states.take(shard, handed) : null;
		try {
			Object value = (type != null) ? this.states.values().read(state, type) : null;
			begin(shard, (add != null) ? add.invoke(EncodedId.decode(shard), value) : null);
		}
		finally {
			if (state != null && handed == null) {
				// a copy of what the state store has
				state.delete();
			}
		}
		this.states.taken(shard, handed);
		if (type != null && !takesSnapshots()) {
			this.states.kept().outdate(shard);
		}
	}

	private boolean takesSnapshots() {
		return this.methods.containsKey(HandlerEvent.SNAPSHOT) && !this.states.kept().snapshotInterval().isZero();
	}

	private void snapshot(Shard shard) throws Exception {
		StateSpool state = new StateSpool();
		try {
			leave(HandlerEvent.SNAPSHOT, shard, state);
			this.states.kept().put(shard, state);
		}
		finally {
			state.delete();
		}
	}

	private void begin(Shard shard, @Nullable Object returned) throws Exception {
		Companions companions = new Companions();
		companions.start(returned);
		try {
			ShardTasks tasks = this.scheduled.isEmpty() ? ShardTasks.NONE
					: ShardTasks.start(this.scheduled, EncodedId.decode(shard), this.scheduling.get());
			ShardSnapshots snapshots = new ShardSnapshots(shard, this::snapshot);
			this.lives.put(shard.id(), new Life(companions, tasks, snapshots));
			if (takesSnapshots()) {
				snapshots.start(this.scheduling.get().scheduler(), this.states.kept().snapshotInterval());
			}
		}
		catch (RuntimeException ex) {
			companions.stop();
			throw ex;
		}
	}

	/** Whether the shard was added here. */
	private boolean end(Shard shard) {
		Life life = this.lives.remove(shard.id());
		if (life != null) {
			life.snapshots().stop();
			life.tasks().stop();
			life.companions().stop();
		}
		return life != null;
	}

	@Override
	public byte @Nullable [] release(Shard shard) throws Exception {
		boolean added = end(shard);
		StateSpool state = new StateSpool();
		HandlerMethod drop = this.methods.get(HandlerEvent.DROP);
		boolean left = added && (drop == null || !drop.leavesState()) && lastSnapshot(shard, state);
		if ((leave(HandlerEvent.DROP, shard, state) || left) && added) {
			return this.states.leave(shard, state);
		}
		state.delete();
		this.states.passed(shard);
		return null;
	}

	/**
	 * Takes the snapshot before a drop. If that fails, the handler must still drop the
	 * shard.
	 */
	private boolean lastSnapshot(Shard shard, StateSpool state) throws Exception {
		try {
			return leave(HandlerEvent.SNAPSHOT, shard, state);
		}
		catch (Exception ex) {
			state.delete();
			call(HandlerEvent.DROP, shard);
			throw ex;
		}
	}

	@Override
	public boolean keep(Shard shard, byte[] state) throws Exception {
		return this.states.keep(shard, state);
	}

	@Override
	public void drop(Shard shard) throws Exception {
		end(shard);
		leave(HandlerEvent.DROP, shard, new StateSpool());
	}

	/** Whether the handler has returned or written a state. */
	private boolean leave(HandlerEvent event, Shard shard, StateSpool state) throws Exception {
		HandlerMethod method = this.methods.get(event);
		Object returned = (method != null) ? method.invoke(EncodedId.decode(shard), state) : null;
		if (returned != null) {
			this.states.values().write(returned, state);
		}
		return returned != null || state.length() > 0;
	}

	/** Discards a prepared shard, only if the handler has a method for preparing. */
	@Override
	public void discard(Shard shard) throws Exception {
		if (this.methods.containsKey(HandlerEvent.PREPARE)) {
			drop(shard);
		}
	}

	@Override
	public ShardLoad load(Shard shard) throws Exception {
		Object load = call(HandlerEvent.LOAD, shard);
		if (load instanceof Number number) {
			return ShardLoad.of(number.doubleValue());
		}
		return (load instanceof ShardLoad metrics) ? metrics : ShardLoad.none();
	}

	private @Nullable Object call(HandlerEvent event, Shard shard) throws Exception {
		HandlerMethod method = this.methods.get(event);
		return (method != null) ? method.invoke(EncodedId.decode(shard), null) : null;
	}

	@Override
	public String toString() {
		return this.description;
	}

	/** Resources that exist as long as a shard is owned. */
	private record Life(Companions companions, ShardTasks tasks, ShardSnapshots snapshots) {

	}

}

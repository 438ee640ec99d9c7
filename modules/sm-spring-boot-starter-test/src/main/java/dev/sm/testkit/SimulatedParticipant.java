package dev.sm.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.StaleEpochException;
import dev.sm.internal.coordination.session.SessionStateMachine;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.OwnershipStateMachine;
import dev.sm.internal.ownership.view.ServiceAction.Call;
import dev.sm.internal.ownership.view.ServiceAction.Invoke;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.internal.simulation.SimulatedProcess;
import dev.sm.internal.simulation.SimulatedService;
import dev.sm.internal.simulation.SimulatedSite;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.testkit.SimulatedCluster.Failure;

import org.springframework.util.Assert;
import org.springframework.util.ExceptionTypeFilter;

/**
 * One simulated instance of your application in a {@link SimulatedCluster}. A test can
 * stop, kill or pause it, and sees the effect once it lets the cluster's time pass.
 */
public final class SimulatedParticipant {

	private static final ExceptionTypeFilter FENCED_OFF = new ExceptionTypeFilter(
			List.of(ShardNotHeldException.class, StaleEpochException.class), null);

	private final SimulatedCluster cluster;

	private final String id;

	private final ParticipantBeans beans;

	private final Process process;

	private final Map<String, Calls> services = new LinkedHashMap<>();

	private final Calls tested;

	private Duration handlerTime = Duration.ofMillis(1);

	SimulatedParticipant(SimulatedCluster cluster, OwnershipSettings settings, String name, ParticipantBeans beans,
			Map<String, ShardCallback> callbacks) {
		this.cluster = cluster;
		this.id = settings.participantId();
		this.beans = beans;
		this.process = new Process(cluster.site(), name);
		callbacks.forEach((service, callback) -> this.services.put(service,
				new Calls(settings, cluster.settings(service), callback)));
		this.tested = this.services.get(cluster.services().tested());

		if (beans != null) {
			beans.belongTo(this);
		}
		this.process.begin(new SessionStateMachine(settings.sessionTtl()));
	}

	/**
	 * Returns the id of this participant.
	 * @return the id
	 */
	public String id() {
		return this.id;
	}

	/**
	 * Returns the shards that it owns now, and that its handler has added.
	 * @return ids of shards, ordered
	 */
	public Set<String> held() {
		return held(this.cluster.services().tested());
	}

	Set<String> held(String service) {
		Calls calls = this.services.get(service);
		Set<String> held = new TreeSet<>();
		calls.given.forEach((shard, given) -> {
			if (running() && calls.added.contains(shard) && given.held()) {
				held.add(shard);
			}
		});
		return held;
	}

	/**
	 * Returns the object that its handler last received for a shard, even if it has lost
	 * the shard since.
	 * @param shardId the shard
	 * @return the shard
	 * @throws IllegalArgumentException if it was never given to this participant
	 */
	public Shard shard(String shardId) {
		Shard shard = this.tested.given.get(shardId);
		if (shard == null) {
			throw new IllegalArgumentException("shard '" + shardId + "' was never given to '" + this.id + "'");
		}
		return shard;
	}

	/**
	 * Returns a bean of this participant's own application context, such as its handler.
	 * @param <T> the type of the bean
	 * @param type the type of the bean
	 * @return the bean
	 */
	public <T> T bean(Class<T> type) {
		if (this.beans == null) {
			throw new IllegalStateException("the cluster was made without beans");
		}
		return this.beans.bean(type);
	}

	/**
	 * Whether it has neither been killed nor ended.
	 * @return whether it is there
	 */
	public boolean running() {
		return this.process.running();
	}

	/**
	 * Ends this participant immediately, as the loss of its host does. The others notice
	 * when its session expires.
	 */
	public void kill() {
		this.cluster.note(this.id, "is killed");
		this.process.crash();
	}

	/** Freezes it, as in a long garbage collection. */
	public void pause() {
		this.cluster.note(this.id, "is paused");
		this.process.pause();
	}

	/** Ends the pause. */
	public void unpause() {
		this.cluster.note(this.id, "goes on");
		this.process.resume();
	}

	/**
	 * Cuts or restores its connection to the coordination store.
	 * @param cutOff whether it is cut off
	 */
	public void cutOff(boolean cutOff) {
		this.cluster.note(this.id, cutOff ? "is cut off" : "reaches the store again");
		this.process.cutOff(cutOff);
	}

	/**
	 * Begins a graceful stop, in which it gives its shards to the others, and then ends.
	 */
	public void stop() {
		this.cluster.note(this.id, "stops");
		this.process.stop(Duration.ofSeconds(30));
	}

	/**
	 * Sets how much virtual time each call of its handler takes; a millisecond by
	 * default. More than the handler timeout stands for a handler that hangs until it is
	 * interrupted. An add is interrupted only after six times that timeout.
	 * @param time how long
	 */
	public void handlerTakes(Duration time) {
		Assert.isTrue(!time.isNegative(), () -> "A handler cannot take " + time);
		this.handlerTime = time;
	}

	/** Does something now, or when its pause is over, or never if it is gone. */
	void run(Runnable what) {
		this.process.run(what);
	}

	ShardCallback callback(String service) {
		return this.services.get(service).callback;
	}

	Set<String> services() {
		return this.services.keySet();
	}

	/** The application's service, unless no bean uses it. */
	String serviceOfKeys() {
		SimulatedServices all = this.cluster.services();
		return (this.beans != null && this.beans.usesOwnService()) ? all.own() : all.tested();
	}

	/** Notes a failure, unless it is that of a fence which stops a former owner. */
	<T> T watch(String what, Shard shard, Callable<T> call) throws Exception {
		try {
			return call.call();
		}
		catch (Exception | Error ex) {
			boolean lost = shard != null && shard.epoch() > 0 && !shard.held();
			if (!lost || !FENCED_OFF.match(ex, true)) {
				this.cluster.failed(new Failure(this.id, what, (shard != null) ? shard.id() : null, ex));
			}
			throw ex;
		}
	}

	boolean answersCalls() {
		return running() && !this.process.paused();
	}

	boolean reachable() {
		return this.process.reachable() && !this.process.stopping();
	}

	boolean connected() {
		return this.process.reachable() && !this.cluster.site().network().isDown();
	}

	void refresh(ShardManager wishes) {
		try {
			this.cluster.refresh(this, wishes);
		}
		finally {
			Calls calls = this.services.get(wishes.service());
			if (calls != null) {
				calls.service.deliver(new ServiceEvent.RefreshEnded());
			}
		}
	}

	ServiceDescription describe(String service) {
		return this.services.get(service).service.describe();
	}

	OwnershipStateMachine machine(String service) {
		return this.services.get(service).service.machine();
	}

	/** Every shard that it was given, as it was given last. */
	List<Shard> given(String service) {
		return new ArrayList<>(this.services.get(service).given.values());
	}

	/**
	 * Whether it is stopping, or a handler's call for a healthy shard has not returned.
	 */
	boolean busy() {
		return running() && !this.process.paused()
				&& (this.process.stopping() || this.services.values().stream().anyMatch(Calls::busy));
	}

	void close() {
		if (this.beans != null) {
			this.beans.close();
		}
	}

	@Override
	public String toString() {
		return this.id + (running() ? " holds " + held() : " is gone");
	}

	/** Its process, with a clock that is right. */
	private static final class Process extends SimulatedProcess {

		private Process(SimulatedSite site, String name) {
			super(site, name, 1, 0);
		}

		/**
		 * The test can still call the beans of a process that is gone. Its leases must
		 * have ended.
		 */
		@Override
		public long clockNanos() {
			return super.clockNanos() + (running() ? 0 : Duration.ofDays(365).toNanos());
		}

		@Override
		protected boolean ticksEarly() {
			return false;
		}

	}

	/**
	 * Calls the handler when the state machine requests it, and reports the result later.
	 */
	private final class Calls implements SimulatedService.Calls {

		private final ShardCallback callback;

		private final SimulatedService service;

		private final Map<String, Shard> given = new TreeMap<>();

		private final Set<String> added = new TreeSet<>();

		private final Map<Long, Invoke> running = new HashMap<>();

		private Calls(OwnershipSettings settings, ServiceSettings service, ShardCallback callback) {
			Process process = SimulatedParticipant.this.process;
			OwnershipStateMachine machine = new OwnershipStateMachine(settings, service, true, callback.prepares(),
					callback.offered(), process::clockNanos);
			this.callback = callback;
			this.service = process.add(machine, this);
			this.service.deliver(new ServiceEvent.WatchAll());
		}

		private boolean busy() {
			Set<String> called = new HashSet<>();
			this.running.values().forEach((invoke) -> called.add(invoke.shard().id()));
			if (!called.isEmpty()) {
				this.service.describe()
					.shards()
					.stream()
					.filter((shard) -> shard.state() == ShardState.FAILING)
					.map(ShardInfo::id)
					.forEach(called::remove);
			}
			return !called.isEmpty();
		}

		/** Whether a drop must wait for the progress of jobs. */
		private boolean tryDeferDrop(Invoke invoke) {
			Shard shard = invoke.shard();
			CompletableFuture<?> quiet = this.callback.quiesce(shard).toCompletableFuture();
			if (quiet.isDone()) {
				return false;
			}
			this.service.deliver(new ServiceEvent.DropDeferred(invoke.invocationId()));
			quiet.thenRun(() -> this.service.deliver(new ServiceEvent.Quiesced(shard.id(), shard.epoch())));
			return true;
		}

		@Override
		public void invoke(Invoke invoke) {
			if (invoke.deferrable() && tryDeferDrop(invoke)) {
				return;
			}
			Shard shard = invoke.shard();
			if (invoke.call() == Call.ADD) {
				this.given.put(shard.id(), shard);
				SimulatedParticipant.this.cluster.checkAfterStep();
				ServiceEvent restart = new ServiceEvent.RestartRequested(shard.id(), shard.epoch());
				ManagedShard.of(shard)
					.whenRestartRequested(() -> SimulatedParticipant.this.cluster
						.beforeNextStep(() -> this.service.deliver(restart)));
			}
			SimulatedParticipant.this.cluster.told(SimulatedParticipant.this, invoke);
			this.running.put(invoke.invocationId(), invoke);
			ServiceEvent.InvocationDone done = runHandler(invoke);
			SimulatedParticipant.this.cluster
				.beforeNextStep(() -> this.service.deliver(new ServiceEvent.InvocationStarted(invoke.invocationId())));

			SimulatedParticipant.this.process.site()
				.time()
				.after(SimulatedParticipant.this.handlerTime.toNanos(),
						() -> SimulatedParticipant.this.process.run(() -> done(done)));
		}

		private ServiceEvent.InvocationDone runHandler(Invoke invoke) {
			try {
				watch("The handler's " + invoke.call(), invoke.shard(), () -> call(invoke, invoke.shard()));
				return new ServiceEvent.InvocationDone(invoke.invocationId(), null);
			}
			catch (Exception | Error ex) {
				return new ServiceEvent.InvocationDone(invoke.invocationId(), String.valueOf(ex));
			}
		}

		private Void call(Invoke invoke, Shard shard) throws Exception {
			switch (invoke.call()) {
				case PREPARE -> this.callback.prepare(shard);
				case ADD -> this.callback.add(shard);
				case DROP -> this.callback.drop(shard);
				case DISCARD -> this.callback.discard(shard);
			}
			return null;
		}

		@Override
		public void interrupt(long invocationId) {
			done(new ServiceEvent.InvocationDone(invocationId, "interrupted"));
		}

		private void done(ServiceEvent.InvocationDone done) {
			Invoke invoke = this.running.remove(done.invocationId());
			if (invoke == null) {
				// it was interrupted before
				return;
			}
			String shard = invoke.shard().id();
			if (invoke.call() == Call.ADD && done.error() == null) {
				this.added.add(shard);
			}
			else if (invoke.call() == Call.DROP) {
				this.added.remove(shard);
			}
			this.service.deliver(done);
		}

		@Override
		public Map<String, Double> loads(List<Shard> shards) {
			Map<String, Double> loads = new TreeMap<>();
			for (Shard shard : shards) {
				try {
					double load = watch("@ShardLoad", shard, () -> this.callback.load(shard));
					if (!Double.isNaN(load)) {
						loads.put(shard.id(), load);
					}
				}
				catch (Exception | Error ex) {
					SimulatedParticipant.this.cluster.note(SimulatedParticipant.this.id,
							"cannot tell the load of " + shard.id() + ": " + ex);
				}
			}
			return loads;
		}

	}

}

package dev.sm.internal.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import dev.sm.internal.ownership.runtime.OwnershipStateMachine;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.manager.ServiceDescription;
import dev.sm.shard.Shard;

/**
 * The machine of one service in a simulated process.
 */
public final class SimulatedService {

	private final SimulatedProcess process;

	private final OwnershipStateMachine machine;

	private final Calls calls;

	private final Map<Long, SimulatedWatch> watches = new HashMap<>();

	private final List<ServiceEvent> inbox = new ArrayList<>();

	private boolean working;

	private ServiceDescription description;

	public SimulatedService(SimulatedProcess process, OwnershipStateMachine machine, Calls calls) {
		this.process = process;
		this.machine = machine;
		this.calls = calls;
	}

	public OwnershipStateMachine machine() {
		return this.machine;
	}

	/** As in production, a description lasts until the machine publishes a change. */
	public ServiceDescription describe() {
		if (this.description == null) {
			this.description = this.machine.snapshot().description();
		}
		return this.description;
	}

	public SimulatedProcess process() {
		return this.process;
	}

	public void deliver(ServiceEvent event) {
		this.process.run(() -> on(event));
	}

	/**
	 * Whether the service is still processing events. New events are queued until it has
	 * finished.
	 */
	public boolean working() {
		return this.working;
	}

	public void on(ServiceEvent event) {
		if (!(event instanceof ServiceEvent.Tick)) {
			this.process.note("<- ", event);
		}
		this.inbox.add(event);
		if (!this.working) {
			takeAll();
		}
	}

	private void takeAll() {
		List<ServiceEvent> events = List.copyOf(this.inbox);
		this.inbox.clear();
		List<ServiceAction> actions = this.machine.on(events, this.process.clockNanos());
		for (ServiceAction action : actions) {
			if (action instanceof ServiceAction.Publish) {
				this.description = null;
			}
		}
		long workNanos = this.process.workNanos();
		if (workNanos == 0) {
			actions.forEach(this::act);
			return;
		}
		this.working = true;
		this.process.site().time().after(workNanos, () -> this.process.run(() -> {
			this.working = false;
			actions.forEach(this::act);
			if (!this.working && !this.inbox.isEmpty()) {
				takeAll();
			}
		}));
	}

	private void act(ServiceAction action) {
		if (!(action instanceof ServiceAction.Publish)) {
			this.process.note("-> ", action);
		}
		SimulatedSite site = this.process.site();
		if (action instanceof ServiceAction.ListKeys list) {
			this.process.request(() -> site.store().list(list.prefix(), this.process.lagNanos()),
					(snapshot) -> deliver(new ServiceEvent.Listed(list.requestId(), snapshot)),
					(reason) -> deliver(new ServiceEvent.ListFailed(list.requestId(), reason)));
		}
		else if (action instanceof ServiceAction.Commit commit) {
			this.process.request(() -> site.store().commit(commit.transaction()),
					(result) -> deliver(new ServiceEvent.Committed(commit.requestId(), result)),
					(reason) -> deliver(new ServiceEvent.CommitFailed(commit.requestId(), reason)));
		}
		else if (action instanceof ServiceAction.Watch watch) {
			this.watches.put(watch.watchId(),
					new SimulatedWatch(this, watch.watchId(), watch.prefix(), watch.afterRevision()));
		}
		else if (action instanceof ServiceAction.Unwatch unwatch) {
			this.watches.remove(unwatch.watchId()).close();
		}
		else if (action instanceof ServiceAction.Invoke invoke) {
			this.calls.invoke(invoke);
		}
		else if (action instanceof ServiceAction.Interrupt interrupt) {
			this.calls.interrupt(interrupt.invocationId());
		}
		else if (action instanceof ServiceAction.MeasureLoads measure) {
			Map<String, Double> loads = this.calls.loads(measure.shards());
			if (!loads.isEmpty()) {
				deliver(new ServiceEvent.LoadsMeasured(loads));
			}
		}
		else if (action instanceof ServiceAction.Stopped) {
			this.process.onServiceStopped();
		}
		else if (action instanceof ServiceAction.Exit) {
			this.process.exit();
		}
	}

	public void close() {
		this.watches.values().forEach(SimulatedWatch::close);
	}

	/** What calls handlers. */
	public interface Calls {

		void invoke(ServiceAction.Invoke invoke);

		void interrupt(long invocationId);

		/** Measures loads; an empty answer is none. */
		Map<String, Double> loads(List<Shard> shards);

	}

}

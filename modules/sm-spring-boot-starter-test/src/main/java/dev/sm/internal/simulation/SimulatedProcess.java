package dev.sm.internal.simulation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.coordination.session.SessionAction;
import dev.sm.internal.coordination.session.SessionEvent;
import dev.sm.internal.coordination.session.SessionStateMachine;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.runtime.OwnershipStateMachine;
import dev.sm.internal.ownership.view.ServiceEvent;

/**
 * One application instance: the real machines, with a driver in virtual time. It can be
 * paused, so that nothing of it moves but its clock, cut off from the store, and crashed.
 */
public abstract class SimulatedProcess {

	public static final long START_EPOCH_MILLIS = 1_700_000_000_000L;

	private final SimulatedSite site;

	private final String name;

	private final double rate;

	private final long offsetNanos;

	private final Deque<Runnable> inbox = new ArrayDeque<>();

	private final List<SimulatedService> services = new ArrayList<>();

	private SessionStateMachine session;

	private boolean crashed;

	private boolean paused;

	private boolean cutOff;

	private boolean deaf;

	private boolean stopping;

	private int stopped;

	private long tickAtNanos = Long.MAX_VALUE;

	/**
	 * Creates one that has not started.
	 * @param site where it is
	 * @param name sets it apart from all others
	 * @param rate how fast its clock runs
	 * @param offsetNanos where its clock began
	 */
	public SimulatedProcess(SimulatedSite site, String name, double rate, long offsetNanos) {
		this.site = site;
		this.name = name;
		this.rate = rate;
		this.offsetNanos = offsetNanos;
		this.session = new SessionStateMachine(Duration.ofSeconds(10));
	}

	public final void begin(SessionStateMachine session) {
		this.session = session;
		this.services.forEach((service) -> service.deliver(new ServiceEvent.Start()));
		deliver(new SessionEvent.Start());
	}

	public final SimulatedService add(OwnershipStateMachine machine, SimulatedService.Calls calls) {
		SimulatedService service = new SimulatedService(this, machine, calls);
		this.services.add(service);
		return service;
	}

	public SimulatedSite site() {
		return this.site;
	}

	public String name() {
		return this.name;
	}

	/** Its last session, which outlives a crash in the store, if it has one. */
	public Optional<String> sessionId() {
		return this.session.session().map(SessionValidity::id);
	}

	/** Asks the store to end a session, and does not try again. */
	public final void endSession(String id) {
		request(() -> {
			this.site.store().close(id);
			return true;
		}, (done) -> {
		}, (reason) -> {
		});
	}

	public boolean running() {
		return !this.crashed;
	}

	public boolean stopping() {
		return this.stopping;
	}

	public boolean reachable() {
		return !this.crashed && !this.paused && !this.cutOff;
	}

	public boolean hears() {
		return reachable() && !this.deaf;
	}

	public long clockNanos() {
		return this.offsetNanos + (long) (this.site.time().nowNanos() * this.rate);
	}

	private long toTimelineNanos(long localNanos) {
		return (long) Math.ceil((localNanos - this.offsetNanos) / this.rate);
	}

	public void crash() {
		this.crashed = true;
		this.services.forEach(SimulatedService::close);
		this.inbox.clear();
	}

	public void pause() {
		this.paused = true;
	}

	public void resume() {
		this.paused = false;
		while (!this.inbox.isEmpty() && !this.crashed) {
			this.inbox.poll().run();
		}
		if (!this.crashed) {
			schedule();
		}
	}

	public boolean paused() {
		return this.paused;
	}

	public void cutOff(boolean cutOff) {
		this.cutOff = cutOff;
	}

	/** Whether what it sends arrives, but no answer and no news. */
	public void setDeaf(boolean deaf) {
		this.deaf = deaf;
	}

	public void stop(Duration budget) {
		this.stopping = true;
		this.services.forEach((service) -> service.deliver(new ServiceEvent.StopRequested(budget)));
	}

	/** One of its services has handed off all that it could. */
	public void onServiceStopped() {
		this.stopped++;
		if (this.stopped == this.services.size()) {
			exit();
		}
	}

	public void exit() {
		on(new SessionEvent.Stop());
		this.site.time().after(1, this::crash);
	}

	public void deliver(SessionEvent event) {
		run(() -> on(event));
	}

	public final void run(Runnable what) {
		if (this.crashed) {
			return;
		}
		if (this.paused) {
			this.inbox.add(what);
			return;
		}
		what.run();
		schedule();
	}

	private void on(SessionEvent event) {
		this.session.on(event, clockNanos()).forEach(this::act);
	}

	private void schedule() {
		long atNanos = nextTickNanos(this.session.wakeUpAtNanos());
		for (SimulatedService service : this.services) {
			atNanos = service.working() ? atNanos : Math.min(atNanos, nextTickNanos(service.machine().wakeUpAtNanos()));
		}
		if (atNanos == Long.MAX_VALUE || atNanos == this.tickAtNanos) {
			return;
		}
		long dueNanos = atNanos;
		this.tickAtNanos = dueNanos;
		this.site.time().at(dueNanos, () -> {
			if (this.tickAtNanos == dueNanos) {
				this.tickAtNanos = Long.MAX_VALUE;
				run(this::tick);
			}
		});
	}

	private void tick() {
		on(new SessionEvent.Tick());
		for (SimulatedService service : this.services) {
			if (ticksEarly() || service.machine().wakeUpAtNanos().orElse(Long.MAX_VALUE) <= clockNanos()) {
				service.on(new ServiceEvent.Tick());
			}
		}
	}

	/** Whether a service also gets ticks that it has not asked for. */
	protected boolean ticksEarly() {
		return true;
	}

	private long nextTickNanos(OptionalLong localNanos) {
		return localNanos.isPresent()
				? Math.max(this.site.time().nowNanos() + 1, toTimelineNanos(localNanos.getAsLong())) : Long.MAX_VALUE;
	}

	private void act(SessionAction action) {
		note("-> ", action);
		if (action instanceof SessionAction.Open open) {
			long sentAtNanos = clockNanos();
			request(() -> this.site.store().open(open.ttl().toNanos()),
					(opened) -> deliver(new SessionEvent.Opened(opened, open.ttl(), countedFromNanos(sentAtNanos))),
					(reason) -> deliver(new SessionEvent.OpenFailed(reason)));
		}
		else if (action instanceof SessionAction.Renew renew) {
			long sentAtNanos = clockNanos();
			request(() -> this.site.store().renew(renew.sessionId()),
					(alive) -> deliver(
							alive ? new SessionEvent.Renewed(renew.sessionId(), countedFromNanos(sentAtNanos))
									: new SessionEvent.Lost(renew.sessionId())),
					(reason) -> deliver(new SessionEvent.RenewFailed(renew.sessionId(), reason)));
		}
		else if (action instanceof SessionAction.Close close) {
			endSession(close.sessionId());
		}
		else if (action instanceof SessionAction.Began began) {
			long nowEpochMillis = START_EPOCH_MILLIS + skewMillis() + this.site.time().nowNanos() / 1_000_000;
			this.services
				.forEach((service) -> service.on(new ServiceEvent.SessionBegan(began.session(), nowEpochMillis)));
		}
		else if (action instanceof SessionAction.Ended ended) {
			this.services
				.forEach((service) -> service.on(new ServiceEvent.SessionEnded(ended.session().id(), ended.reason())));
		}
	}

	/** From when a renewal counts that was sent at a time of its clock. */
	public long countedFromNanos(long sentAtNanos) {
		return sentAtNanos;
	}

	/**
	 * The simulated processing time between receiving events and executing the resulting
	 * actions.
	 */
	public long workNanos() {
		return 0;
	}

	/** How far behind the participants in a list are. */
	public long lagNanos() {
		return 0;
	}

	/** How far the time of day is off, which nothing may depend on. */
	public long skewMillis() {
		return 0;
	}

	public final <T> void request(Supplier<T> request, Consumer<T> answer, Consumer<String> failure) {
		this.site.network().send(this::reachable, this::hears, request, answer, failure);
	}

	final void note(String direction, Object message) {
		if (this.site.time().isTraced()) {
			note(direction + message);
		}
	}

	public final void note(Object what) {
		this.site.time().note(this.name, what);
	}

}

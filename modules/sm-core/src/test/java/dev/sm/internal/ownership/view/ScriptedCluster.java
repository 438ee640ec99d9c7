package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.coordination.session.SessionAction;
import dev.sm.internal.coordination.session.SessionEvent;
import dev.sm.internal.coordination.session.SessionStateMachine;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.runtime.OwnershipStateMachine;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Shard;
import org.slf4j.event.Level;

/**
 * A few instances over a store that responds immediately, and a trace of the calls of
 * their handlers. Time stands still unless a test lets it pass.
 */
public final class ScriptedCluster {

	public static final String ROOT = "/sm/orders";

	/** More steps at one instant mean that the instances are in an endless loop. */
	private static final int MAX_STEPS = 2000;

	private static final int MAX_STEPS_PER_SHARD = 20;

	private final ServiceSettings settings;

	private final TreeMap<String, Entry> store = new TreeMap<>();

	private final Map<String, Member> members = new TreeMap<>();

	private final Deque<Runnable> todo = new ArrayDeque<>();

	private final List<String> trace = new ArrayList<>();

	private long revision;

	private long now = 1;

	private int lastSession;

	public ScriptedCluster(ServiceSettings settings) {
		this.settings = settings;
	}

	public Member start(String id) {
		return start(id, false);
	}

	/** Starts an instance that is configured with another number of fixed shards. */
	public Member start(String id, int count) {
		return start(id, TestSettings.service(this.settings.service(), count), false);
	}

	/** Starts an instance that offers shards. */
	Member startOffering(String id, String... shards) {
		return start(id, new Offer(Set.of(shards), Set.of(), Offer.Stage.READY));
	}

	Member start(String id, Offer offer) {
		return start(new Member(id, this.settings, offer), true);
	}

	Member start(String id, boolean looking) {
		return start(id, this.settings, looking);
	}

	private Member start(String id, ServiceSettings settings, boolean looking) {
		return start(new Member(id, settings), looking);
	}

	private Member start(Member member, boolean looking) {
		this.members.put(member.id, member);
		if (looking) {
			member.deliver(new ServiceEvent.WatchAll());
		}
		member.deliver(new ServiceEvent.Start());
		member.openSession();
		run();
		return member;
	}

	/** Starts an instance whose first session is lost before it has read anything. */
	public Member startAfterLoss(String id) {
		Member member = new Member(id, this.settings);
		this.members.put(id, member);
		member.openSession();
		String first = member.session().id();
		member.session.on(new SessionEvent.Lost(first), this.now);
		member.deliver(new ServiceEvent.SessionEnded(first, "lost"));
		member.deliver(new ServiceEvent.Start());
		member.reopenSession();
		run();
		return member;
	}

	List<Member> members() {
		return List.copyOf(this.members.values());
	}

	/** Lets everything happen that needs no time. */
	public void run() {
		for (int i = 0; !this.todo.isEmpty(); i++) {
			if (i > MAX_STEPS + MAX_STEPS_PER_SHARD * this.settings.count()) {
				throw new IllegalStateException("does not come to rest");
			}
			this.todo.poll().run();
		}
	}

	public void pass(Duration time) {
		long until = this.now + time.toNanos();
		while (this.now < until) {
			this.now = Math.min(until, this.now + 50_000_000L);
			this.members.values().forEach(Member::keepAlive);
			this.members.values().forEach(Member::tickIfDue);
			run();
		}
	}

	/** Lets time pass in which no instance runs, as in a long garbage collection. */
	void freeze(Duration time) {
		this.now += time.toNanos();
	}

	public List<String> trace() {
		List<String> seen = List.copyOf(this.trace);
		this.trace.clear();
		return seen;
	}

	public void write(String key, String value) {
		write(key, value, null);
	}

	void write(String key, String value, String session) {
		commit(Transaction.builder().put(ROOT + "/" + key, value, session).build());
		run();
	}

	/** Registers a participant that does not run, so that a test can play its part. */
	void register(String id, String session) {
		Registration registration = Registration.of(TestSettings.participant("/sm", id), session, false, 0,
				this.settings.count(), true, Offer.NONE, Set.of(), false);
		write("participants/" + id, registration.encode(), session);
	}

	/** Elects a controller that does not run, so that a test can play its part. */
	void electAnotherController() {
		write("controller", DocumentCodec.encodeController("controller-session", "another"), "controller-session");
	}

	void assign(String participant, String session, Map<String, Item> entries) {
		write("assignments/" + participant, new AssignmentDocument(session, entries).encode());
	}

	Map<String, Item> assignment(String participant) {
		String text = read("assignments/" + participant);
		return text.isEmpty() ? Map.of() : AssignmentDocument.decode(text).entries();
	}

	long revision(String key) {
		return this.store.get(ROOT + "/" + key).revision();
	}

	public void delete(String key) {
		commit(Transaction.builder().delete(ROOT + "/" + key).build());
		run();
	}

	public String read(String key) {
		Entry entry = this.store.get(ROOT + "/" + key);
		return (entry != null) ? entry.value() : "";
	}

	/** The keys below one, without the root. */
	public List<String> keys(String prefix) {
		return this.store.keySet()
			.stream()
			.filter((key) -> key.startsWith(ROOT + "/" + prefix + "/"))
			.map((key) -> key.substring(ROOT.length() + 1))
			.toList();
	}

	/** The keys in the store that cannot be read, with the reason. */
	Map<String, String> unreadableKeys() {
		ServiceState state = new ServiceState(ServiceKeys.of("/sm", this.settings.service()),
				this.settings.documentBytes());
		this.store.forEach(state::apply);
		state.settle(true, (key) -> {
		});
		return state.corrupt();
	}

	public void endSession(String session) {
		List<WatchEvent> gone = new ArrayList<>();
		this.revision++;
		this.store.values().removeIf((entry) -> {
			if (session.equals(entry.sessionId())) {
				gone.add(new WatchEvent(entry.key(), this.revision, null));
				return true;
			}
			return false;
		});
		publish(gone);
		run();
	}

	/** The store loses all it has; who is not cut off takes notice. */
	public void wipe() {
		this.store.clear();
		this.revision++;
		for (Member member : this.members.values()) {
			if (!member.cutOff) {
				member.alive = false;
				member.deliver(new ServiceEvent.SessionEnded(member.session().id(), "wiped"));
				List.copyOf(member.watches.keySet())
					.forEach((watch) -> member.deliver(new ServiceEvent.Gap(watch, "wiped")));
				member.watches.clear();
			}
		}
		run();
	}

	private CommitResult commit(Transaction transaction) {
		boolean holds = transaction.compares().stream().allMatch((compare) -> {
			Entry entry = this.store.get(compare.key());
			return ((entry != null) ? entry.revision() : 0) == compare.revision();
		});
		if (!holds) {
			return new CommitResult(false, this.revision);
		}
		this.revision++;
		List<WatchEvent> events = new ArrayList<>();
		for (Operation operation : transaction.operations()) {
			Entry entry = null;
			if (operation instanceof Operation.Put put) {
				entry = new Entry(put.key(), put.value(), this.revision, put.sessionId());
				this.store.put(put.key(), entry);
			}
			else {
				this.store.remove(operation.key());
			}
			events.add(new WatchEvent(operation.key(), this.revision, entry));
		}
		publish(events);
		return new CommitResult(true, this.revision);
	}

	private void publish(List<WatchEvent> events) {
		long at = this.revision;
		this.members.values().forEach((member) -> member.watches.forEach((watch, prefix) -> {
			List<WatchEvent> covered = events.stream().filter((event) -> Keys.covers(prefix, event.key())).toList();
			if (!covered.isEmpty()) {
				member.count(covered);
				member.watched(new ServiceEvent.Watched(watch, covered, at));
			}
		}));
	}

	/** One instance. */
	public final class Member {

		private final String id;

		private final OwnershipStateMachine machine;

		private final Map<Long, String> watches = new TreeMap<>();

		private final Map<String, Long> held = new HashMap<>();

		private final List<String> heldBack = new ArrayList<>();

		private final List<String> queued = new ArrayList<>();

		private final List<String> busy = new ArrayList<>();

		private final List<String> failing = new ArrayList<>();

		private final List<ServiceAction> actions = new ArrayList<>();

		private final List<Shard> given = new ArrayList<>();

		private SessionStateMachine session = new SessionStateMachine(Duration.ofSeconds(2));

		private long eventsReceived;

		private long bytesReceived;

		private boolean alive;

		private boolean cutOff;

		private boolean commitsLate;

		private Predicate<String> lateKeys = (key) -> false;

		private final List<Runnable> late = new ArrayList<>();

		private int commits;

		Member(String id, ServiceSettings settings) {
			this(id, settings, Offer.NONE);
		}

		Member(String id, ServiceSettings settings, Offer offer) {
			this.id = id;
			this.machine = new OwnershipStateMachine(TestSettings.participant("/sm", id), settings, true, true, offer,
					() -> ScriptedCluster.this.now);
		}

		public void openSession() {
			this.session = new SessionStateMachine(Duration.ofSeconds(2));
			this.session.on(new SessionEvent.Start(), now());
			reopenSession();
		}

		private void reopenSession() {
			String id = "s" + ++ScriptedCluster.this.lastSession;
			this.session.on(new SessionEvent.Opened(id, Duration.ofSeconds(2), now()), now());
			this.alive = true;
			deliver(new ServiceEvent.SessionBegan(session(), 1000));
		}

		String id() {
			return this.id;
		}

		public SessionValidity session() {
			return this.session.session().orElseThrow();
		}

		private long now() {
			return ScriptedCluster.this.now;
		}

		/** Stands for a renewal that succeeds immediately. */
		private void keepAlive() {
			if (this.alive && !this.cutOff) {
				this.session.on(new SessionEvent.Renewed(session().id(), now()), now());
			}
			else if (this.alive) {
				for (SessionAction action : this.session.on(new SessionEvent.Tick(), now())) {
					if (action instanceof SessionAction.Ended ended) {
						this.alive = false;
						deliver(new ServiceEvent.SessionEnded(ended.session().id(), ended.reason()));
					}
				}
			}
		}

		/** Like the real driver, sends only the ticks that the machine has asked for. */
		private void tickIfDue() {
			if (this.machine.wakeUpAtNanos().orElse(Long.MAX_VALUE) <= now()) {
				deliver(new ServiceEvent.Tick());
			}
		}

		/** Its watches break, and the changes that were late never arrive. */
		void loseWatches() {
			this.late.clear();
			this.watches.keySet().forEach((watch) -> deliver(new ServiceEvent.Gap(watch, "connection lost")));
			this.watches.clear();
			arrive();
		}

		private void count(List<WatchEvent> events) {
			this.eventsReceived += events.size();
			for (WatchEvent event : events) {
				this.bytesReceived += event.key().length()
						+ ((event.entry() != null) ? event.entry().value().length() : 0);
			}
		}

		/** How many changes its watches have delivered. */
		long eventsReceived() {
			return this.eventsReceived;
		}

		/** How many bytes of keys and values these had. */
		long bytesReceived() {
			return this.bytesReceived;
		}

		public void cutOff(boolean cutOff) {
			this.cutOff = cutOff;
		}

		/** What is written from now on arrives late, and gets no response before. */
		void writeLate() {
			this.commitsLate = true;
		}

		/** Its watches report changes late from now on. */
		void watchLate() {
			this.lateKeys = (key) -> true;
		}

		/** Only the watch of one folder, such as "specs", reports late from now on. */
		void watchLate(String folder) {
			this.lateKeys = (key) -> Keys.covers(ROOT + "/" + folder, key);
		}

		private void watched(ServiceEvent.Watched event) {
			if (this.lateKeys.test(event.events().get(0).key())) {
				this.late.add(() -> deliver(event));
			}
			else {
				deliver(event);
			}
		}

		/** What was late arrives. */
		void arrive() {
			this.commitsLate = false;
			this.lateKeys = (key) -> false;
			List<Runnable> arriving = List.copyOf(this.late);
			this.late.clear();
			arriving.forEach(Runnable::run);
			run();
		}

		/** The process is gone; its session lives on in the store. */
		public String crash() {
			ScriptedCluster.this.members.remove(this.id);
			return session().id();
		}

		public void stop(Duration budget) {
			deliver(new ServiceEvent.StopRequested(budget));
			run();
		}

		/** Lets calls of a shard's handler hang. */
		public void holdBack(String call) {
			this.heldBack.add(call);
		}

		/** Lets a call wait for a thread. */
		void queue(String call) {
			this.queued.add(call);
			holdBack(call);
		}

		/** Lets shards defer their planned drops. */
		void beginWork(String... shards) {
			this.busy.addAll(List.of(shards));
		}

		void endWork(String shard) {
			this.busy.remove(shard);
			deliver(new ServiceEvent.Quiesced(shard, this.machine.owned().get(shard).epoch()));
			run();
		}

		public void fail(String call) {
			this.failing.add(call);
		}

		public void succeed(String call) {
			this.failing.remove(call);
		}

		public void letReturn(String call) {
			this.heldBack.remove(call);
			deliver(new ServiceEvent.InvocationDone(this.held.remove(call), null));
			run();
		}

		public List<ServiceAction> actions() {
			return this.actions;
		}

		/** The warnings and errors that it has logged. */
		public List<String> warnings() {
			List<String> warnings = new ArrayList<>();
			for (ServiceAction action : this.actions) {
				if (action instanceof ServiceAction.Notify notify && notify.level().toInt() >= Level.WARN.toInt()) {
					warnings.add(notify.message());
				}
			}
			return warnings;
		}

		public List<Shard> given() {
			return this.given;
		}

		public List<String> heldShards() {
			return this.machine.owned().values().stream().filter(Shard::held).map(Shard::id).sorted().toList();
		}

		public OwnershipStateMachine machine() {
			return this.machine;
		}

		void deliver(ServiceEvent event) {
			ScriptedCluster.this.todo.add(() -> this.machine.on(List.of(event), now()).forEach(this::act));
		}

		private void act(ServiceAction action) {
			this.actions.add(action);
			if (action instanceof ServiceAction.ListKeys list) {
				deliver(new ServiceEvent.Listed(list.requestId(),
						new Snapshot(ScriptedCluster.this.revision,
								ScriptedCluster.this.store.values()
									.stream()
									.filter((entry) -> Keys.covers(list.prefix(), entry.key()))
									.toList())));
			}
			else if (action instanceof ServiceAction.Watch watch) {
				this.watches.put(watch.watchId(), watch.prefix());
			}
			else if (action instanceof ServiceAction.Unwatch unwatch) {
				this.watches.remove(unwatch.watchId());
			}
			else if (action instanceof ServiceAction.Commit commit && this.commitsLate) {
				this.late
					.add(() -> deliver(new ServiceEvent.Committed(commit.requestId(), commit(commit.transaction()))));
			}
			else if (action instanceof ServiceAction.Commit commit && !this.cutOff) {
				deliver(new ServiceEvent.Committed(commit.requestId(), commit(commit.transaction())));
			}
			else if (action instanceof ServiceAction.Commit commit) {
				deliver(new ServiceEvent.CommitFailed(commit.requestId(), "cut off"));
			}
			else if (action instanceof ServiceAction.Invoke invoke) {
				invoke(invoke);
			}
			else if (action instanceof ServiceAction.Interrupt) {
				ScriptedCluster.this.trace.add(this.id + " interrupt");
			}
		}

		/** How many transactions it has sent. */
		public int commits() {
			return this.commits;
		}

		private CommitResult commit(Transaction transaction) {
			this.commits++;
			return ScriptedCluster.this.commit(transaction);
		}

		private void invoke(ServiceAction.Invoke invoke) {
			String call = invoke.call() + " " + invoke.shard().id();
			if (invoke.deferrable() && this.busy.contains(invoke.shard().id())) {
				deliver(new ServiceEvent.DropDeferred(invoke.invocationId()));
				return;
			}
			Shard shard = invoke.shard();
			if (invoke.call() == ServiceAction.Call.ADD) {
				ManagedShard.of(shard)
					.whenRestartRequested(() -> deliver(new ServiceEvent.RestartRequested(shard.id(), shard.epoch())));
			}
			if (!this.queued.contains(call)) {
				deliver(new ServiceEvent.InvocationStarted(invoke.invocationId()));
			}
			this.given.add(shard);
			ScriptedCluster.this.trace.add(this.id + " " + call + (invoke.shard().held() ? " held" : ""));
			if (this.heldBack.contains(call)) {
				this.held.put(call, invoke.invocationId());
			}
			else {
				deliver(new ServiceEvent.InvocationDone(invoke.invocationId(),
						this.failing.contains(call) ? "IllegalStateException: planted" : null));
			}
		}

	}

}

package dev.sm.internal.ownership.simulation;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

import dev.sm.coordination.Entry;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.internal.peer.ReachabilityStateMachine;
import dev.sm.internal.simulation.SimulationTimeline;

/**
 * The ports for calls, the firewalls between them, and the checks of R5: an owner that
 * most others cannot reach gives up its shards, and nobody else does.
 */
final class SimulatedPorts {

	private static final long SECOND = 1_000_000_000L;

	private static final List<String> IDS = List.of("p1", "p2", "p3", "p4", "p5");

	private final SimulatedWorld world;

	private final SimulationTimeline time;

	private final List<Firewall> firewalls = new ArrayList<>();

	private boolean lasting;

	SimulatedPorts(SimulatedWorld world) {
		this.world = world;
		this.time = world.time();
	}

	/** Lets an instance probe the others, as its network does. */
	void join(SimulatedInstance instance) {
		instance.deliver(new ServiceEvent.WatchAll());
		new Prober(instance).tick();
	}

	/**
	 * Puts up a firewall for a while, or until the checks if the other faults end first.
	 */
	void block() {
		String one = this.time.oneOf(IDS.subList(0, 4));
		String other = this.time.oneOf(IDS.subList(0, 4));
		Set<String> side = new HashSet<>(List.of(one, other));
		Map<String, BiPredicate<String, String>> kinds = new TreeMap<>(Map.of("to " + one, (from, to) -> to.equals(one),
				"from " + one, (from, to) -> from.equals(one), "from " + one + " to " + other,
				(from, to) -> from.equals(one) && to.equals(other), "around " + one + " and " + other,
				(from, to) -> side.contains(from) != side.contains(to), "everywhere", (from, to) -> true));
		String kind = this.time.oneOf(List.copyOf(kinds.keySet()));
		Firewall firewall = new Firewall(kinds.get(kind), this.time.chance(0.5));
		this.time.note("fate", "blocks calls " + kind);
		this.firewalls.add(firewall);
		this.time.after(this.time.between(SECOND / 10, 20 * SECOND), () -> {
			if (!this.lasting) {
				this.time.note("fate", "lets calls pass " + kind);
				this.firewalls.remove(firewall);
			}
		});
	}

	/**
	 * Checks where the remaining firewalls lead when nothing else fails, and removes
	 * them.
	 * @param run lets time pass until an instant, and returns whether all is well
	 */
	void settle(LongPredicate run) {
		if (this.firewalls.isEmpty()) {
			block();
		}
		this.lasting = true;
		await(run, 45, this::reportsAreTrue, "the reports are not true");
		run.test(this.time.nowNanos() + 5 * SECOND);
		await(run, 45, this::reportsAreTrue, "the reports are not true");
		await(run, 5, this::theRightOnesAreEvacuated, "the wrong ones are evacuated");
		await(run, 80, this::evacuatedHoldNothing, "an evacuated participant keeps its shards");
		List<Entry> before = entries();
		run.test(this.time.nowNanos() + 10 * SECOND);
		this.world.checks().that(entries().equals(before), "R5", () -> "flaps from " + before + " to " + entries());
		this.time.note("fate", "lets all calls pass");
		this.firewalls.clear();
		await(run, 45, () -> reportsAreTrue() && evacuated().isEmpty(), "the recovery is not noticed");
	}

	private void await(LongPredicate run, int seconds, BooleanSupplier condition, String otherwise) {
		long limit = this.time.nowNanos() + seconds * SECOND;
		boolean going = true;
		while (going && !condition.getAsBoolean() && this.time.nowNanos() < limit) {
			going = run.test(this.time.nowNanos() + SECOND);
		}
		this.world.checks().that(condition.getAsBoolean(), "R5", () -> otherwise + ": " + registrations());
	}

	private boolean reportsAreTrue() {
		Map<String, Registration> all = registrations();
		return this.world.checks().eligible().stream().allMatch((each) -> all.containsKey(each.id())) && all.keySet()
			.stream()
			.allMatch((from) -> all.get(from)
				.cannotReach()
				.equals(all.keySet()
					.stream()
					.filter((to) -> blocks(from, to))
					.map((to) -> all.get(to).sessionId())
					.collect(Collectors.toSet())));
	}

	private boolean theRightOnesAreEvacuated() {
		Set<String> all = registrations().keySet();
		Set<String> evacuated = evacuated();
		List<String> suspects = all.stream()
			.filter((to) -> 2 * all.stream().filter((from) -> blocks(from, to)).count() > all.size() - 1)
			.toList();
		List<String> eligible = this.world.checks().eligible().stream().map(SimulatedInstance::id).toList();
		boolean somebodyCanGo = suspects.stream()
			.anyMatch((suspect) -> eligible.stream().anyMatch((other) -> !other.equals(suspect)));
		boolean allCut = suspects.size() == all.size()
				&& all.stream().allMatch((from) -> all.stream().allMatch((to) -> from.equals(to) || blocks(from, to)));
		long serving = eligible.stream().filter((id) -> !evacuated.contains(id)).count();
		return suspects.containsAll(evacuated) && somebodyCanGo == !evacuated.isEmpty()
				&& (eligible.isEmpty() || (allCut ? serving == 1 : serving >= 1));
	}

	/** As in a drain, a shard stays if nobody else may own it. */
	private boolean evacuatedHoldNothing() {
		Set<String> evacuated = evacuated();
		return this.world.shards()
			.entrySet()
			.stream()
			.filter((shard) -> shard.getValue().isFree())
			.allMatch((shard) -> evacuated.isEmpty() || this.world.instances()
				.stream()
				.anyMatch((each) -> !evacuated.contains(each.id()) && each.heldShards().contains(shard.getKey())));
	}

	private Set<String> evacuated() {
		Map<String, Registration> all = registrations();
		all.values().removeIf((each) -> !each.unreachable());
		return all.keySet();
	}

	private boolean blocks(String from, String to) {
		return firewall(from, to).isPresent();
	}

	private Optional<Firewall> firewall(String from, String to) {
		return this.firewalls.stream().filter((each) -> !from.equals(to) && each.between().test(from, to)).findFirst();
	}

	private List<Entry> entries() {
		return this.world.store().list("/sm/" + SimulatedWorld.SERVICE + "/participants").entries();
	}

	private Map<String, Registration> registrations() {
		Map<String, Registration> all = new TreeMap<>();
		// what a stranger has overwritten is bound to no session
		entries().stream()
			.filter((entry) -> entry.sessionId() != null)
			.forEach((entry) -> all.put(entry.key().substring(entry.key().lastIndexOf('/') + 1),
					Registration.decode(entry.value())));
		return all;
	}

	/**
	 * @param drops whether a probe waits for its timeout, and is not rejected immediately
	 */
	private record Firewall(BiPredicate<String, String> between, boolean drops) {
	}

	private final class Prober {

		private final ReachabilityStateMachine machine = new ReachabilityStateMachine();

		private final SimulatedInstance instance;

		private Set<String> reported = Set.of();

		private boolean evacuated;

		Prober(SimulatedInstance instance) {
			this.instance = instance;
		}

		void tick() {
			later(ReachabilityStateMachine.INTERVAL.toNanos(), this::tick);
			Map<String, Registration> others = registrations();
			Registration own = others.remove(this.instance.id());
			this.evacuated = own != null && own.unreachable();
			Map<String, String> ids = new TreeMap<>();
			others.forEach((id, registration) -> ids.put(registration.sessionId(), id));
			this.machine.tick((own != null) ? own.sessionId() : null, ids.keySet(), this.instance.clockNanos())
				.forEach((session) -> probe(session, ids.get(session)));
			report();
		}

		private void probe(String session, String id) {
			Optional<Firewall> firewall = firewall(this.instance.id(), id);
			boolean answered = firewall.isEmpty() && SimulatedPorts.this.world.instances()
				.stream()
				.anyMatch((each) -> each.id().equals(id) && !each.paused());
			later((answered || !firewall.map(Firewall::drops).orElse(true)) ? SECOND / 1000 : 5 * SECOND, () -> {
				this.machine.probed(session, answered, this.evacuated, this.instance.clockNanos());
				report();
			});
		}

		private void report() {
			if (!this.machine.unreachable().equals(this.reported)) {
				this.reported = this.machine.unreachable();
				this.instance.deliver(new ServiceEvent.PeersUnreachable(this.reported));
			}
		}

		private void later(long delay, Runnable task) {
			SimulatedPorts.this.time.after(delay, () -> this.instance.run(task));
		}

	}

}

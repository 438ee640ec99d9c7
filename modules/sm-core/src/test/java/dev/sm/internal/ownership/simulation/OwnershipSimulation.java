package dev.sm.internal.ownership.simulation;

import java.util.List;
import java.util.Map;

import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.internal.simulation.SimulationTimeline;
import dev.sm.shard.Ownership;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * A cluster in one thread and virtual time: the machines of production over a simulated
 * store and network, with faults that follow from one seed. The guarantees O1, O2 and O10
 * are checked after every step; at the end, when faults have stopped, that every shard is
 * held (O3), evenly (O6), and that neither a change of controller (O4) nor failing shards
 * (O7) move a healthy one. A seed replays exactly.
 */
public final class OwnershipSimulation {

	private static final long SECOND = 1_000_000_000L;

	/** Longer than pauses, sessions and hanging handlers last. */
	private static final long SETTLE = 80 * SECOND;

	/** What an end of sessions and some rounds take. */
	private static final long PROMPT = 8 * SECOND;

	/**
	 * What one more end of sessions takes: an overwritten counter of epochs looks like a
	 * store that has lost its data.
	 */
	private static final long OVERWRITTEN = 5 * SECOND;

	private final long seed;

	private final SimulatedWorld world;

	private final SimulationTimeline time;

	private long steps;

	private long healedAt;

	private long heldAt = -1;

	private OwnershipSimulation(long seed, SimulatedMachines machines, boolean traced) {
		this.seed = seed;
		this.time = new SimulationTimeline(seed, traced);
		this.world = new SimulatedWorld(machines, this.time, machines.smallDocuments(seed), machines.slowWork(seed));
	}

	/**
	 * Runs a seed.
	 * @param seed everything follows from it
	 * @param machines makes the machines
	 * @return what became of it
	 */
	public static Result run(long seed, SimulatedMachines machines) {
		Result result = new OwnershipSimulation(seed, machines, false).run();
		return (result.violation() != null) ? new OwnershipSimulation(seed, machines, true).run() : result;
	}

	/**
	 * Runs a seed and tells all that happens.
	 * @param seed everything follows from it
	 * @param machines makes the machines
	 * @return what happened, in order
	 */
	public static List<String> trace(long seed, SimulatedMachines machines) {
		return new OwnershipSimulation(seed, machines, true).run().trace();
	}

	private Result run() {
		Mayhem mayhem = new Mayhem(this.world);
		mayhem.begin();
		boolean going = runUntil((10 + this.time.below(15)) * SECOND);
		if (going) {
			mayhem.end();
			going = runUntil(this.time.nowNanos() + 6 * SECOND);
		}
		if (going && this.world.takesCalls()) {
			this.world.ports().settle(this::runUntil);
			going = runUntil(this.time.nowNanos() + 6 * SECOND);
		}
		if (going) {
			settle();
		}
		return new Result(this.seed, this.steps, (this.heldAt - this.healedAt) / SECOND,
				this.world.checks().violation(), this.time.trace());
	}

	private boolean runUntil(long limit) {
		while (this.world.checks().violation() == null && this.time.step(limit)) {
			this.steps++;
			this.world.checks().afterStep();
		}
		return this.world.checks().violation() == null;
	}

	private void settle() {
		this.healedAt = this.time.nowNanos() - 6 * SECOND;
		if (this.time.chance(0.7)) {
			this.world.withdrawWishes();
		}
		boolean free = !this.world.varied() && this.world.drained().isEmpty()
				&& this.world.shards().values().stream().allMatch(Wanted::isFree);
		OwnershipChecks checks = this.world.checks();
		runUntil(this.healedAt + PROMPT + (this.world.stranger() ? OVERWRITTEN : 0));
		if (!checks.unheld().isEmpty()) {
			// a shard that is balanced at this instant has no owner for a moment
			runUntil(this.time.nowNanos() + SECOND / 10);
		}
		checks.that(checks.unheld().isEmpty(), "O3", () -> "not held in time " + checks.unheld());
		while (this.time.nowNanos() < this.healedAt + SETTLE && checks.violation() == null) {
			runUntil(this.time.nowNanos() + SECOND);
			if (checks.unheld().isEmpty() && checks.surplus().isEmpty() && (!free || moving() || checks.even())) {
				this.heldAt = this.time.nowNanos();
				break;
			}
		}
		checks.that(this.heldAt >= 0, "O3",
				() -> "not held " + checks.unheld() + ", surplus " + checks.surplus() + ", even " + checks.even() + ", "
						+ this.world.instances().stream().map(SimulatedInstance::name).toList());
		checks.settled();
		changeController();
		checks.that(checks.outdated().isEmpty(), "O10", () -> "held with a former task: " + checks.outdated());
		if (!this.world.varied()) {
			addOfflineDevices();
		}
	}

	/**
	 * O7: adds shards that fail, and checks that once they are placed, no healthy shard
	 * is dropped, and that they are held soon after their devices are back.
	 */
	private void addOfflineDevices() {
		OwnershipChecks checks = this.world.checks();
		for (String device : List.of("x", "y", "z")) {
			this.world.offline().add(device);
			this.world.addSpec(device, Wanted.NOTHING);
		}
		runUntil(this.time.nowNanos() + 3 * SECOND / 2);
		List<Shard> healthy = checks.held();
		runUntil(this.time.nowNanos() + (this.time.chance(0.1) ? 70 : 6) * SECOND);
		this.world.offline().clear();
		long deadline = this.time.nowNanos() + 11 * SECOND;
		while (!checks.unheld().isEmpty() && this.time.nowNanos() < deadline && checks.violation() == null) {
			runUntil(this.time.nowNanos() + SECOND);
		}
		checks.that(healthy.stream().allMatch(Shard::held), "O7",
				() -> "failing shards have moved healthy ones: " + healthy + " became " + checks.held());
		checks.that(checks.unheld().isEmpty(), "O7", () -> "not tried again in time: " + checks.unheld());
	}

	/** Whether wishes to move are left, which counts follow. */
	private boolean moving() {
		return !this.world.store().list("/sm/orders/moves").entries().isEmpty();
	}

	private void changeController() {
		witness().deliver(new ServiceEvent.WatchAll());
		if (!runUntil(this.time.nowNanos() + SECOND)) {
			return;
		}
		Map<String, Ownership> before = owners();
		String controller = controller();
		this.world.deposeController();
		if (runUntil(this.time.nowNanos() + 5 * SECOND)) {
			this.world.checks()
				// the old one would have moved what loads ask for, only later
				.that(owners().equals(before) || this.world.varied(), "O4",
						() -> "a change of controller moved shards: " + before + " to " + owners());
			this.world.checks().that(controller() != null, "O4", () -> "no controller after " + controller);
		}
	}

	private Map<String, Ownership> owners() {
		return witness().service().snapshot().assignment().owners();
	}

	private @Nullable String controller() {
		return witness().service().snapshot().description().controller();
	}

	private SimulatedInstance witness() {
		return this.world.instances().get(0);
	}

	/**
	 * What became of a seed.
	 *
	 * @param seed the seed
	 * @param steps how many events happened
	 * @param settled how many seconds after the faults everything was held
	 * @param violation which guarantee was violated, or {@code null}
	 * @param trace all that happened, if one was
	 */
	public record Result(long seed, long steps, long settled, @Nullable String violation, List<String> trace) {

		/**
		 * A report for people.
		 * @param lines how many lines of the trace to show, the last ones
		 * @return the report
		 */
		public String report(int lines) {
			return "seed " + this.seed + ": " + this.violation + "\n"
					+ String.join("\n", this.trace.subList(Math.max(0, this.trace.size() - lines), this.trace.size()));
		}

	}

}

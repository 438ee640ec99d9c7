package dev.sm.internal.ownership.simulation;

import java.time.Duration;
import java.util.List;

import dev.sm.internal.simulation.SimulationTimeline;
import dev.sm.manager.DropTimeoutPolicy;

/**
 * What goes wrong in a simulation, and what people ask for meanwhile, as its seed says.
 */
final class Mayhem {

	private static final List<String> IDS = List.of("p1", "p2", "p3", "p4");

	private static final List<String> EXTRA = List.of("a", "b");

	private final SimulatedWorld world;

	private final SimulationTimeline time;

	private boolean over;

	Mayhem(SimulatedWorld world) {
		this.world = world;
		this.time = world.time();
	}

	void begin() {
		IDS.subList(0, 2 + this.time.below(3)).forEach(this.world::start);
		if (this.time.chance(0.2)) {
			this.world.start("w1");
		}
		next();
	}

	private void next() {
		long pause = this.time.chance(0.2) ? this.time.between(0, 20_000_000L)
				: this.time.between(20_000_000L, 1_200_000_000L);
		this.time.after(pause, () -> {
			if (!this.over) {
				strike();
				next();
			}
		});
	}

	private void strike() {
		if (this.world.takesCalls() && this.time.chance(0.12)) {
			this.world.ports().block();
			return;
		}
		if (this.world.stranger() && this.time.chance(0.1)) {
			this.world.scribble();
			return;
		}
		if (this.world.stranger() && this.world.chunked() && this.time.chance(0.2)) {
			this.world.putBack();
			return;
		}
		switch (this.time.below(19)) {
			case 0, 1 -> crash();
			case 2, 3 -> pause();
			case 4 -> cutOff();
			case 5 -> {
				if (this.world.lossy() && this.time.nowNanos() > this.world.lostUntil() + 8_000_000_000L) {
					loss();
				}
				else {
					outage();
				}
			}
			case 6 -> stop();
			case 7, 8 -> startSomebody();
			case 9 -> this.world.addSpec(this.time.oneOf(EXTRA), wanted());
			case 10 -> this.world.removeSpec(this.time.oneOf(EXTRA));
			case 11, 12 -> this.world.move(anyShard(), this.time.oneOf(IDS));
			case 13 -> this.world.drain(this.time.oneOf(IDS));
			case 14 -> this.world.resume(this.time.oneOf(IDS));
			case 15 -> this.world.compact();
			case 16 -> this.world.edit(anyShard());
			case 17 -> this.world.breakConnections(anyShard());
			default -> this.world.deposeController();
		}
	}

	private String anyShard() {
		return this.time.oneOf(List.copyOf(this.world.shards().keySet()));
	}

	private Wanted wanted() {
		return new Wanted(this.time.chance(0.2) ? this.time.oneOf(IDS) : "",
				(this.world.varied() && this.time.chance(0.3)) ? "gpu" : "");
	}

	private void crash() {
		if (this.world.instances().isEmpty()) {
			return;
		}
		SimulatedInstance victim = this.time.oneOf(this.world.instances());
		this.time.note("fate", "crashes " + victim.name());
		victim.crash();
		if (this.time.chance(0.6)) {
			notice(victim);
		}
		if (this.time.chance(0.7)) {
			this.time.after(this.time.between(0, 3_000_000_000L), () -> startUnlessThere(victim.id()));
		}
	}

	/** Each other instance may end the session of a victim, immediately or much later. */
	private void notice(SimulatedInstance victim) {
		for (SimulatedInstance watcher : this.world.instances()) {
			long delay = this.time.between(0, this.time.chance(0.8) ? 300_000_000L : 5_000_000_000L);
			victim.sessionId().ifPresent((session) -> this.time.after(delay, () -> watcher.run(() -> {
				this.time.note(watcher.name(), "ends the session of " + victim.name());
				watcher.endSession(session);
			})));
		}
	}

	private void pause() {
		if (this.world.instances().isEmpty()) {
			return;
		}
		SimulatedInstance victim = this.time.oneOf(this.world.instances());
		this.time.note("fate", "pauses " + victim.name());
		victim.pause();
		if (this.world.machines().takesPauseForCrash()) {
			notice(victim);
		}
		this.time.after(this.time.between(10_000_000L, 4_500_000_000L), () -> {
			this.time.note("fate", "resumes " + victim.name());
			victim.resume();
		});
	}

	private void cutOff() {
		if (this.world.instances().isEmpty()) {
			return;
		}
		SimulatedInstance victim = this.time.oneOf(this.world.instances());
		this.time.note("fate", "cuts off " + victim.name());
		boolean oneWay = this.time.chance(0.4);
		victim.cutOff(!oneWay);
		victim.setDeaf(oneWay);
		this.time.after(this.time.between(10_000_000L, 5_000_000_000L), () -> {
			victim.cutOff(false);
			victim.setDeaf(false);
		});
	}

	private void outage() {
		if (this.world.network().isDown()) {
			return;
		}
		this.time.note("fate", "store away");
		this.world.network().setDown(true);
		boolean restarts = this.time.chance(0.5);
		this.time.after(this.time.between(10_000_000L, 4_000_000_000L), () -> {
			this.time.note("fate", "store back");
			this.world.network().setDown(false);
			if (restarts) {
				this.world.store().renewAll();
			}
		});
	}

	/**
	 * Long enough to lose all requests in progress; sometimes back before a paused
	 * participant must have stopped.
	 */
	private void loss() {
		if (this.world.network().isDown()) {
			return;
		}
		boolean soon = this.time.chance(0.5);
		if (soon) {
			cutOff();
		}
		this.time.note("fate", "store away");
		this.world.network().setDown(true);
		this.time.after(this.time.between(10_000_000L, 900_000_000L), this.world::wipe);
		this.time.after(this.time.between(900_000_000L, soon ? 1_200_000_000L : 4_000_000_000L), () -> {
			this.time.note("fate", "store back");
			this.world.network().setDown(false);
		});
	}

	private void stop() {
		List<SimulatedInstance> running = this.world.instances();
		if (running.size() > 1) {
			SimulatedInstance leaving = this.time.oneOf(running);
			this.time.note("person", "stops " + leaving.name());
			leaving.stop(Duration.ofMillis(this.time.between(0, 5000)));
		}
	}

	private void startSomebody() {
		startUnlessThere(this.time.oneOf(IDS));
	}

	private void startUnlessThere(String id) {
		boolean there = this.world.instances().stream().anyMatch((instance) -> instance.id().equals(id));
		if (!there || !this.over && this.time.chance(0.05)) {
			this.world.start(id);
		}
	}

	/** No more faults: everything is back, and what was twice is there once. */
	void end() {
		this.over = true;
		this.time.note("fate", "is at rest");
		this.world.network().setDown(false);
		this.world.network().setFaulty(false);
		this.world.handlersFaulty(false);
		this.world.deleteOverwrittenRegistrations();
		List<SimulatedInstance> kept = new java.util.ArrayList<>();
		for (SimulatedInstance instance : List.copyOf(this.world.instances())) {
			instance.cutOff(false);
			instance.setDeaf(false);
			instance.resume();
			if (kept.stream().anyMatch((other) -> other.id().equals(instance.id()))) {
				instance.crash();
			}
			kept.add(instance);
		}
		if (this.world.settings().onDropTimeout() == DropTimeoutPolicy.EXIT
				|| this.world.instances().stream().allMatch((instance) -> instance.stopping() || instance.observer())) {
			this.world.start("p5");
		}
	}

}

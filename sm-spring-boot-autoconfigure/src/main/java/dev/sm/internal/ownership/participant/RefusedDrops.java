package dev.sm.internal.ownership.participant;

import java.time.Duration;

/**
 * The drops of one ownership that the handler has refused. After each, the shard is added
 * again, and stays for twice as long as before.
 *
 * @param delay how long the shard stays after the last one, in nanoseconds
 * @param retryAt when the shard is dropped again
 */
record RefusedDrops(Step step, long delay, long retryAt) {

	static final RefusedDrops NONE = new RefusedDrops(Step.DROP, 0, 0);

	private static final Duration FIRST_DELAY = Duration.ofSeconds(2);

	private static final Duration MAX_DELAY = Duration.ofMinutes(1);

	RefusedDrops oneMore(long now) {
		long next = Math.min(Math.max(2 * this.delay, FIRST_DELAY.toNanos()), MAX_DELAY.toNanos());
		return new RefusedDrops(Step.ADD, next, now + next);
	}

	RefusedDrops then(Step next) {
		return new RefusedDrops(next, this.delay, this.retryAt);
	}

	/** What to do next with a shard that should be dropped. */
	enum Step {

		ADD, STAY, DROP

	}

}

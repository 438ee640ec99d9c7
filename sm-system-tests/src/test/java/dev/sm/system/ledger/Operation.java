package dev.sm.system.ledger;

import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * What a client asks of the ledger. Its parts are chosen independently, so that each
 * feature of sm meets each other one.
 *
 * @param id makes it idempotent: an account takes each id once
 * @param target the account that gets its message, and that a nested call passes
 * @param listenerFails whether the first attempt to handle its message throws
 */
record Operation(int id, String account, Action action, Route route, Commit commit, Channel channel, String target,
		boolean listenerFails) {

	/**
	 * A target that stands for so many accounts that an instance reads their messages
	 * ahead.
	 */
	private static final String CROWD = "crowd";

	private static final int CROWD_SIZE = 200;

	/**
	 * Returns the operation of a request. Some repeat an earlier one, as a payment
	 * provider does.
	 */
	static Operation of(long seed, int request) {
		String hot = "hot" + request / 300;
		if (request % 800 == 180 || request % 800 == 190) {
			// The second burst arrives while the first is delivered, and must not
			// overtake it.
			Channel channel = (request / 800 % 2 == 0) ? Channel.AT_LEAST_ONCE : Channel.TRANSACTIONAL;
			return new Operation(request, hot, Action.PAY, Route.DIRECT, Commit.GROUP, channel, CROWD, false);
		}
		SplittableRandom random = new SplittableRandom(seed * 1_000_000_007 + request);
		if (request > 0 && random.nextInt(5) == 0) {
			return of(seed, random.nextInt(Math.max(0, request - 1000), request));
		}
		if (request % 100 < 16) {
			// Requests rush at one account. Otherwise its messages would rarely share a
			// commit or a batch.
			Channel channel = (request / 100 % 2 == 0) ? Channel.BATCHED : Channel.AT_LEAST_ONCE;
			return new Operation(request, hot, Action.PAY, Route.DIRECT, Commit.GROUP, channel, hot, false);
		}
		if (hasBatchedTimer(request)) {
			// Requests rush at a few timers of one account, while those become due.
			boolean cancel = random.nextInt(4) == 0;
			return new Operation(request, hot, cancel ? Action.CANCEL : Action.SCHEDULE, Route.DIRECT,
					cancel ? Commit.TRANSACTION : Commit.GROUP, Channel.NONE, hot, false);
		}
		String account = anyAccount(random, request);
		Action action = random.nextBoolean() ? Action.PAY : any(random, Action.values());
		Commit commit = random.nextBoolean() ? Commit.GROUP : any(random, Commit.values());
		if (action == Action.CANCEL) {
			// inside a change, cancel needs the caller's transaction
			commit = commit.commits() ? Commit.TRANSACTION : Commit.ROLLBACK;
		}
		return new Operation(request, account, action, any(random, Route.values()), commit,
				any(random, Channel.values()), random.nextBoolean() ? account : anyAccount(random, request),
				random.nextInt(40) == 0);
	}

	/**
	 * The updates of a hot account share commits, while the values of the others stay in
	 * memory unchanged through a fault. Accounts are replaced over time, so that their
	 * values stay small.
	 */
	private static String anyAccount(SplittableRandom random, int request) {
		return (random.nextInt(3) == 0) ? "hot" + request / 300 : "a" + (request / 20 + random.nextInt(200));
	}

	private static <T> T any(SplittableRandom random, T[] values) {
		return values[random.nextInt(values.length)];
	}

	/** The name of the timer that an operation sets or cancels. */
	static String timer(int id) {
		return hasBatchedTimer(id) ? "b" + id % 7 : "t" + id % 2;
	}

	/** Whether the timer of an operation belongs to the batched inbox. */
	static boolean hasBatchedTimer(int id) {
		return id % 200 >= 50 && id % 200 < 74;
	}

	/**
	 * Batched timers become due together, at a moment when the clients send their next
	 * requests.
	 */
	Instant timerDue(Instant now) {
		return hasBatchedTimer(this.id) ? Instant.ofEpochMilli((now.toEpochMilli() / 200 + 1) * 200)
				: now.plusMillis(this.id % 15 * 100);
	}

	/** The accounts that get its message. */
	List<String> receivers() {
		if (this.channel == Channel.NONE) {
			return List.of();
		}
		return this.target.equals(CROWD) ? IntStream.range(0, CROWD_SIZE).mapToObj((number) -> CROWD + number).toList()
				: List.of(this.target);
	}

	enum Action {

		/** Adds an entry to the durable account. */
		PAY,

		/** Adds an entry, and sets or replaces a timer. */
		SCHEDULE,

		/** Cancels a timer, and adds an entry with the answer. */
		CANCEL,

		/** Reads the durable account. */
		READ,

		/** Adds an entry to the write-behind state. */
		VISIT

	}

	enum Route {

		DIRECT, FUTURE, NESTED, NESTED_FUTURE;

		boolean isNested() {
			return this == NESTED || this == NESTED_FUTURE;
		}

	}

	/** How a durable change ends. */
	enum Commit {

		GROUP, TRANSACTION, ROLLBACK, THROW;

		boolean commits() {
			return this == GROUP || this == TRANSACTION;
		}

		boolean hasTransaction() {
			return this == TRANSACTION || this == ROLLBACK;
		}

	}

	/** The kind of inbox to which a durable change sends a message. */
	enum Channel {

		NONE, TRANSACTIONAL, BATCHED, AT_LEAST_ONCE

	}

}

package dev.sm.benchmarks.state;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/**
 * The operations that {@link OperationBenchmark} runs with sm and with hand-written SQL.
 * Each update adds one to the number of an account, and writes its text.
 */
interface Accounts {

	/** When the timers are due, which is never during a run. */
	Instant DUE = Instant.now().plus(Duration.ofDays(1));

	/** The message of the operations on many keys. */
	Account MESSAGE = Dataset.SMALL.account(1);

	void add(Dataset data, String key);

	void addOnce(Dataset data, String key, String requestId);

	void addAndSend(Dataset data, String key);

	void addAndSchedule(Dataset data, String key, String timer);

	/** Creates an account with the number 1, or adds one if it exists. */
	void create(Dataset data, String key);

	void remove(Dataset data, String key);

	/** Reads a whole account, and returns its number. */
	long read(Dataset data, String key);

	/** Reads all accounts, and returns the sum of their numbers. */
	long scan(Dataset data);

	/** Sends a message to each key, in one transaction. */
	void sendAll(List<String> keys);

	/** Sets a timer for each key, in one transaction. */
	void scheduleAll(List<String> keys);

	/** Removes the timer of each key, in one transaction. */
	void unscheduleAll(List<String> keys);

	record Account(long n, String text) {
	}

	/** Accounts of one size, with a state and a table of their own. */
	enum Dataset {

		/** Accounts that last for the whole run, and that sm has in memory. */
		SMALL(100, 10_000), LARGE(100_000, 200),

		/** Accounts that are new in each turn, so that sm has never seen them. */
		FRESH_SMALL(100, 20_000), FRESH_LARGE(100_000, 500);

		private final String text;

		private final int keys;

		Dataset(int characters, int keys) {
			// random, because PostgreSQL would compress a regular text
			this.text = new String(new Random(1).ints(characters, 'a', 'z' + 1).toArray(), 0, characters);
			this.keys = keys;
		}

		String text() {
			return this.text;
		}

		int keys() {
			return this.keys;
		}

		Account account(long n) {
			return new Account(n, this.text);
		}

		/** Returns the name of the state, and of the peer's table. */
		String storedName() {
			return name().toLowerCase(Locale.ROOT) + "_account";
		}

	}

}

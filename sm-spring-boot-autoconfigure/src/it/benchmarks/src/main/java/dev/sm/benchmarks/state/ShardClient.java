package dev.sm.benchmarks.state;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The only client of a shard, which therefore knows what each record has to be: the
 * version that was acknowledged last, or a later one that was not. One request follows
 * the other, so the longest time between two answers is the gap of the shard at most.
 */
final class ShardClient {

	private final int shard;

	private final Fleet fleet;

	private final int[] acknowledged;

	private final int[] sent;

	/** What went wrong, and how often. */
	private final Map<String, Integer> problems = new TreeMap<>();

	private final Random random;

	private int answered;

	private int failed;

	private long gap;

	private volatile boolean ended;

	ShardClient(int shard, int records, Fleet fleet) {
		this.shard = shard;
		this.fleet = fleet;
		this.acknowledged = new int[records];
		this.sent = new int[records];
		this.random = new Random(shard);
	}

	/** Writes the first version of all records. */
	void fill() throws IOException {
		Map<Integer, byte[]> records = new HashMap<>();
		for (int record = 0; record < this.sent.length; record++) {
			records.put(record, content(record, 0));
		}
		ByteArrayOutputStream body = new ByteArrayOutputStream();
		Records.write(records, body);
		this.fleet.send("/shards/" + this.shard, body.toByteArray());
	}

	/**
	 * Sends requests until it is told to end.
	 * @param pause the nanoseconds between two requests
	 * @param writes whether half of them are writes
	 */
	void run(long pause, boolean writes) {
		this.ended = false;
		long last = System.nanoTime();
		for (long next = last; !this.ended; next = Math.max(next + pause, System.nanoTime())) {
			LockSupport.parkNanos(next - System.nanoTime());
			int record = this.random.nextInt(this.sent.length);
			try {
				if (writes && this.random.nextBoolean()) {
					int version = ++this.sent[record];
					this.fleet.send("/shards/" + this.shard + "/" + record, content(record, version));
					this.acknowledged[record] = version;
				}
				else {
					check(record, this.fleet.send("/shards/" + this.shard + "/" + record, new byte[0]));
				}
				this.answered++;
				this.gap = Math.max(this.gap, System.nanoTime() - last);
				last = System.nanoTime();
			}
			catch (IOException ex) {
				this.failed++;
				problem("failed: " + ex);
			}
		}
	}

	void end() {
		this.ended = true;
	}

	/** Compares all records with what was acknowledged. */
	void check() {
		try {
			byte[] all = this.fleet.send("/shards/" + this.shard, new byte[0]);
			Map<Integer, byte[]> records = Records.read(new ByteArrayInputStream(all));
			for (int record = 0; record < this.sent.length; record++) {
				check(record, records.getOrDefault(record, new byte[0]));
			}
		}
		catch (IOException ex) {
			problem("shard cannot be read: " + ex);
		}
	}

	private void check(int record, byte[] found) {
		if (found.length == 0) {
			problem("LOST: a record is missing");
			return;
		}
		int version = ByteBuffer.wrap(found).getInt();
		if (!Arrays.equals(found, content(record, version))) {
			problem("LOST: a record is damaged");
		}
		else if (version < this.acknowledged[record] || version > this.sent[record]) {
			problem("LOST: a record has an earlier version");
		}
	}

	private byte[] content(int record, int version) {
		byte[] content = new byte[Options.RECORD];
		new SplittableRandom(31L * (31L * this.shard + record) + version).nextBytes(content);
		ByteBuffer.wrap(content).putInt(version);
		return content;
	}

	private void problem(String what) {
		this.problems.merge(what, 1, Integer::sum);
	}

	/** What went wrong since the last call. */
	Map<String, Integer> problems() {
		Map<String, Integer> problems = new TreeMap<>(this.problems);
		this.problems.clear();
		return problems;
	}

	int answered() {
		return this.answered;
	}

	int failed() {
		return this.failed;
	}

	/** The longest time between two answers, in milliseconds. */
	long gap() {
		return TimeUnit.NANOSECONDS.toMillis(this.gap);
	}

}

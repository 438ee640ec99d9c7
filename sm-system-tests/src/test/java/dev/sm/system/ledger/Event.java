package dev.sm.system.ledger;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.sm.message.Delivery;
import dev.sm.system.ledger.Account.Version;
import org.jspecify.annotations.Nullable;

/** Something that a process has seen. Times are milliseconds of {@link Journal#now()}. */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
sealed interface Event {

	long begin();

	/**
	 * Whether it belongs to the history of an account. The empty name stands for the
	 * history of the job.
	 */
	boolean concerns(String account);

	/** A client's request, and what it heard. */
	record Call(long begin, long end, int request, Operation operation, Answer answer) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.operation.account().equals(account);
		}

		boolean confirmed() {
			return this.answer.outcome() == Outcome.CONFIRMED;
		}

	}

	/**
	 * One attempt of the {@link Payers} to get the answer to a payment.
	 *
	 * @param wallet the key of a wallet or a till
	 * @param answer {@code null} if the attempt has failed
	 */
	record Payment(long begin, long end, String wallet, int id, Wallets.@Nullable Booking answer) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.wallet.equals(account);
		}

	}

	/**
	 * A process stops, and has counted its transactions for the {@link Tills}.
	 *
	 * @param single those with one caller
	 * @param shared those with several
	 */
	record Groups(long begin, long single, long shared) implements Event {

		@Override
		public boolean concerns(String account) {
			return false;
		}

	}

	/**
	 * A change of one of the {@link Counters} has found a lower count than an earlier
	 * update had returned. It begins with that update, and ends with the change.
	 */
	record Setback(long begin, long end, String key, long confirmed, long found) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.key.equals(account);
		}

	}

	/** A keyed method has begun at an owner. */
	record Execution(long begin, int request, String account, String method, String ownership) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.account.equals(account);
		}

	}

	/**
	 * A listener has got a message, has read the account of its key, and does not fail on
	 * purpose.
	 */
	record Receipt(long begin, String id, String account, Message message, Version seen,
			String ownership) implements Event {

		@Override
		public boolean concerns(String account) {
			return operation().account().equals(account) || this.account.equals(account);
		}

		Operation operation() {
			return this.message.operation();
		}

	}

	/**
	 * An action of a live object, or its close.
	 *
	 * @param lasting whether the object is never idle
	 * @param ownership {@code null} for the close
	 * @param entered the object's counter, which grows at each begin and end of a use
	 * @param left that counter at the end
	 */
	record Use(long begin, String key, UUID object, boolean lasting, @Nullable String ownership, int entered,
			int left) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.key.equals(account);
		}

	}

	/**
	 * A step in the {@link Workshop}. It is declined if the status was from 400 to 499.
	 *
	 * @param seen the ids that the operator has read in the notebook
	 */
	record Repair(long begin, long end, Step step, String key, int id, Outcome outcome,
			List<Integer> seen) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.key.equals(account);
		}

	}

	/**
	 * Work for a shard that has nothing to do with the slow work of a fault.
	 *
	 * @param served whether it was done before the slow work was allowed to end
	 */
	record Probe(long begin, Fault fault, Probes.Kind kind, String shard, boolean served) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.shard.equals(account);
		}

	}

	/** A listener of {@link SlowWork} or {@link Probes} has begun. */
	record Attempt(long begin, String id, String key, int number) implements Event {

		static Attempt of(Delivery<?> delivery) {
			return new Attempt(Journal.now(), delivery.id(), delivery.key(), delivery.attempt());
		}

		@Override
		public boolean concerns(String account) {
			return this.key.equals(account);
		}

	}

	/** A listener throws on purpose. */
	record Failure(long begin, String id, String account, String ownership) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.account.equals(account);
		}

	}

	/** The job has begun. The id has its shard, epoch, due time and attempt. */
	record Run(long begin, String id) implements Event {

		@Override
		public boolean concerns(String account) {
			return account.isEmpty();
		}

	}

	/**
	 * The listener of a timer has begun.
	 *
	 * @param timer the name that the listener was told
	 * @param together how many timers of this account were in the batch
	 */
	record Firing(long begin, String account, int operation, @Nullable String timer, Duration lateness,
			long together) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.account.equals(account);
		}

	}

	/**
	 * A fault. The commits that a failover loses were all made between its begin and its
	 * end.
	 *
	 * @param recovered when requests were served again without failures
	 */
	record Outage(long begin, long end, long recovered, Fault fault) implements Event {

		@Override
		public boolean concerns(String account) {
			return true;
		}

	}

	/** A transaction of {@link Prices} is about to commit. */
	record PriceChange(long begin, long process, String product, long amount) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.product.equals(account);
		}

	}

	/**
	 * A transaction of {@link Prices} has ended.
	 *
	 * @param outcome what Spring has reported; {@code DECLINED} stands for a rollback
	 * @param keptShard whether the instance held a shard throughout, which proves that it
	 * had its session
	 */
	record Completion(long begin, String product, long amount, Outcome outcome, boolean keptShard) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.product.equals(account);
		}

	}

	/** A process has subscribed to the broadcasts of prices. */
	record Subscription(long begin, long process) implements Event {

		@Override
		public boolean concerns(String account) {
			return true;
		}

	}

	/** A process has got the broadcast of a price. */
	record Announcement(long begin, long process, String product, long amount) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.product.equals(account);
		}

	}

	/** A process was told that it may have missed broadcasts. */
	record Gap(long begin, long process) implements Event {

		@Override
		public boolean concerns(String account) {
			return true;
		}

	}

	/** A call of a cached method, and its result. */
	record Quote(long begin, long process, String product, Price price) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.product.equals(account);
		}

		boolean hit() {
			return this.price.loadEnd() < this.begin;
		}

	}

	/** An eviction outside a transaction, whose time is all spent waiting for others. */
	record Eviction(long begin, long end, long process) implements Event {

		@Override
		public boolean concerns(String account) {
			return false;
		}

		long millis() {
			return this.end - this.begin;
		}

	}

	/**
	 * A command for one of the {@link Terminals} has ended.
	 *
	 * @param outcome {@code NOT_EXECUTED} stands for "not connected"
	 */
	record Command(long begin, String terminal, String id, Outcome outcome, @Nullable String answer) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.terminal.equals(account);
		}

	}

	/** A connection has got a command, and will give this answer. */
	record Write(long begin, String terminal, String id, String answer) implements Event {

		@Override
		public boolean concerns(String account) {
			return this.terminal.equals(account);
		}

	}

	/** A cached value, with the times of its load. */
	record Price(long amount, long loadBegin, long loadEnd) {
	}

	/** What a change sends. The version is the one that commits with the message. */
	record Message(long sent, Operation operation, Version version) {
	}

	/**
	 * What an instance tells a client: the account that a confirmed operation saw, or
	 * else an error.
	 */
	record Answer(Outcome outcome, @Nullable Version seen, @Nullable String error) {
	}

	enum Outcome {

		CONFIRMED,

		/** The operation has thrown or rolled back, as it was meant to. */
		DECLINED,

		NOT_EXECUTED, OUTCOME_UNKNOWN,

		/** Any other exception, such as one of the database. */
		FAILED,

		/** The client has not heard from its instance. */
		NO_ANSWER

	}

}

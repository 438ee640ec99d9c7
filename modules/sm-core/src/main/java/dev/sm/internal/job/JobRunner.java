package dev.sm.internal.job;

import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.job.machine.Run;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.FailureSummary;
import dev.sm.internal.ownership.TrackedShard;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Executes the runs of one job: calls its method with the MDC and an observation set up,
 * and logs the outcome. Thread-safe.
 */
final class JobRunner {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	private static final String JOB_KEY = "sm.job";

	private static final String SHARD_KEY = "sm.shard";

	private final JobMethod method;

	private final ObservationRegistry observations;

	private final Map<Run, Call> calls = new ConcurrentHashMap<>();

	private final BackgroundScheduler scheduler;

	private final ThrottledLogger failureLog = new ThrottledLogger(logger, FailureSummary.INTERVAL);

	/** The failures that the log has left out. Guarded by this. */
	private final FailureSummary unlogged = new FailureSummary();

	JobRunner(JobMethod method, ObservationRegistry observations, BackgroundScheduler scheduler) {
		this.method = method;
		this.observations = observations;
		this.scheduler = scheduler;
	}

	/** Executes a run on the caller's thread. */
	Result execute(Run run) {
		ClassLoader classLoader = Thread.currentThread().getContextClassLoader();
		MDC.put(JOB_KEY, this.method.name());
		MDC.put(SHARD_KEY, run.shard().id());
		try {
			Observation observation = Observation.createNotStarted("sm.job.run", this.observations)
				.contextualName("job " + this.method.name())
				.lowCardinalityKeyValue(JOB_KEY, this.method.name())
				.highCardinalityKeyValue("shard", run.shard().id());
			return observe(run, observation.start());
		}
		catch (RuntimeException | Error ex) {
			logObservationFailure(run, ex);
			return new Result(ex.getClass().getName(), run.shard().isValid());
		}
		finally {
			// Clear the whole MDC, including what the job's method has left in it,
			// because this thread goes on to run jobs for other shards.
			MDC.clear();
			Thread.currentThread().setContextClassLoader(classLoader);
		}
	}

	private Result observe(Run run, Observation observation) {
		Observation.Scope scope = observation.openScope();
		try {
			Throwable error = call(run, observation);
			boolean held = run.shard().isValid() && !isCausedByShardLoss(run.shard(), error);
			Run.Interruption interruption = run.interruption();
			String outcome = "success";
			if (interruption == Run.Interruption.TIMEOUT) {
				outcome = "failure";
				observation.error(new TimeoutException("the run took longer than " + run.job().timeout()));
			}
			else if (run.outcome(error != null, held) == Run.Outcome.ABORTED) {
				outcome = "interrupted";
				logger.info("A run of {} for shard '{}' was aborted, because {}", this.method, run.shard().id(),
						(interruption == Run.Interruption.SHUTDOWN) ? "the application is shutting down"
								: "this instance no longer owns the shard");
			}
			else if (error != null) {
				outcome = "failure";
				logFailure(run, error.getClass().getName(), error.toString()).setCause(error)
					.log("A run of {} failed for shard '{}' (attempt {})", this.method, run.shard().id(),
							run.attempt());
				observation.error(error);
			}
			observation.lowCardinalityKeyValue("outcome", outcome);
			return new Result((error != null) ? error.getClass().getName() : null, held);
		}
		finally {
			try {
				scope.close();
				observation.stop();
			}
			catch (RuntimeException | Error ex) {
				// Only log this. Failing the run would retry work that is done.
				logObservationFailure(run, ex);
			}
		}
	}

	/**
	 * Starts the message of a failed run. In each minute, only the first of a kind is an
	 * error. The others are summed up, and logged one by one at debug level.
	 */
	private synchronized LoggingEventBuilder logFailure(Run run, String kind, String error) {
		if (this.failureLog.markIfFirst(kind)) {
			return logger.atError();
		}
		if (this.unlogged.isEmpty()) {
			this.scheduler.later(FailureSummary.INTERVAL.toNanos(), this::logSummary);
		}
		this.unlogged.add(run.shard().id(), error);
		return logger.atDebug();
	}

	synchronized void logSummary() {
		if (!this.unlogged.isEmpty()) {
			logger.error("In the last minute, further runs of {} failed for {}", this.method, this.unlogged.take());
		}
	}

	private void logObservationFailure(Run run, Throwable error) {
		logger.error("The observation of {} failed for shard '{}'", this.method, run.shard().id(), error);
	}

	private @Nullable Throwable call(Run run, Observation observation) {
		Throwable error = null;
		TrackedShard shard = new TrackedShard(run.shard());
		JobRun argument = new DefaultJobRun(this.method.name(), shard, run.due(), run.attempt(), run.lastSuccess());
		Call call = new Call(Thread.currentThread(), new CompletableFuture<>());
		this.calls.put(run, call);
		try {
			CurrentShard.runJob(shard, () -> {
				// Throw if the shard is lost already. Otherwise a run with a lease could
				// count as a success although its method was never called.
				shard.requireHeld();
				if (run.interruption() == null) {
					this.method.call(argument, observation, call.interrupted);
				}
				if (shard.hasSeenLoss()) {
					// The method was told that the shard is lost, so it may have returned
					// early or caught the fence's exception. Throw, so that the run does
					// not count as done.
					shard.requireHeld();
				}
				return null;
			});
		}
		catch (Throwable ex) {
			error = ex;
		}
		this.calls.remove(run);
		if (Thread.interrupted() && error == null) {
			error = new InterruptedException("the run ended with an interrupt");
		}
		return error;
	}

	/**
	 * Whether an exception or one of its causes says that this shard is no longer held.
	 * The database's fence may know of a new owner while the shard is still valid here.
	 */
	private static boolean isCausedByShardLoss(Shard shard, @Nullable Throwable error) {
		for (Throwable cause : Causes.of(error)) {
			if (cause instanceof ShardNotHeldException lost && lost.getEpoch() == shard.epoch()
					&& lost.getShardId().equals(shard.id()) && lost.getService().equals(shard.service())) {
				return true;
			}
		}
		return false;
	}

	void interrupt(Run run) {
		// Interrupt inside computeIfPresent, which excludes the removal of the call.
		// Otherwise the interrupt could hit the next run on the same thread.
		Call call = this.calls.computeIfPresent(run, (same, current) -> {
			current.thread.interrupt();
			return current;
		});
		if (call != null) {
			call.interrupted.complete(true);
		}
		if (run.interruption() == Run.Interruption.TIMEOUT) {
			logFailure(run, "timeout", "it exceeded its timeout").log(
					"A run of {} for shard '{}' is interrupted, because it exceeds its timeout of {} ms", this.method,
					run.shard().id(), (run.job().timeout() != null) ? run.job().timeout().toMillis() : 0);
		}
	}

	void logGivenUp(Shard shard) {
		logger.error(
				"A run of {} for shard '{}' was cut off three times in a row. It counts as failed, and waits for its next time. "
						+ "Check whether it ends its instance, for example with an OutOfMemoryError",
				this.method, shard.id());
	}

	void logIgnoredInterrupt(Run run) {
		Call call = this.calls.get(run);
		Throwable position = new Throwable("the run is here");
		position.setStackTrace((call != null) ? call.thread.getStackTrace() : new StackTraceElement[0]);
		this.failureLog.atLevel(Level.WARN, "ignored interrupt")
			.setCause(position)
			.log("A run of {} for shard '{}' ignores its interrupt. {} Make it end at an interrupt, or give its connections a timeout",
					this.method, run.shard().id(),
					run.shard().isValid() ? "No other run starts for the shard until it returns."
							: "The next owner may run it too, and only a fence stops its writes.");
	}

	/**
	 * How a run has ended.
	 *
	 * @param error the class name of the exception that it threw, or {@code null}
	 * @param held whether its shard was still held
	 */
	record Result(@Nullable String error, boolean held) {
	}

	/** A call of the job's method in progress, with the means to interrupt it. */
	private static final class Call {

		private final Thread thread;

		private final CompletableFuture<Boolean> interrupted;

		private Call(Thread thread, CompletableFuture<Boolean> interrupted) {
			this.thread = thread;
			this.interrupted = interrupted;
		}

	}

	private record DefaultJobRun(String job, Shard shard, Instant due, int attempt,
			@Nullable Instant lastSuccess) implements JobRun {
	}

}

package dev.sm.internal.call;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.InterruptScope;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;

/**
 * The keyed methods that run on this instance, for any caller. One that exceeds the
 * timeout is interrupted, because it holds a thread and a permit that other keys need. If
 * it runs on, it is stuck, and health shows it. Thread-safe.
 */
public final class RunningCalls {

	/** How long a method may go on after its interrupt before it counts as stuck. */
	private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(2);

	private final Map<InterruptScope, Run> runs = new ConcurrentHashMap<>();

	private final Duration timeout;

	private final int concurrency;

	public RunningCalls(Duration timeout, int concurrency) {
		this.timeout = timeout;
		this.concurrency = concurrency;
	}

	/** Runs a call on this thread. */
	Reply run(String method, Supplier<Reply> call) {
		InterruptScope scope = InterruptScope.open();
		try (scope) {
			this.runs.put(scope, new Run(method, System.nanoTime() + this.timeout.toNanos()));
			Reply reply = call.get();
			// what an interrupted method returns or throws may be of half-done work
			return scope.isInterrupted() ? Reply.of(Outcome.UNKNOWN, "its owner interrupted it at 'sm.calls.timeout'")
					: reply;
		}
		finally {
			this.runs.remove(scope);
		}
	}

	void interruptOverdue(long nowNanos) {
		this.runs.forEach((scope, run) -> {
			if (nowNanos - run.deadlineNanos() >= 0) {
				scope.interrupt();
			}
		});
	}

	/** Returns the number of stuck calls of each method that has any. */
	public Map<String, Long> stuck() {
		return this.runs.values()
			.stream()
			.filter((run) -> System.nanoTime() - run.deadlineNanos() >= INTERRUPT_GRACE.toNanos())
			.collect(Collectors.groupingBy(Run::method, Collectors.counting()));
	}

	/**
	 * Whether stuck calls amount to half of a caller's permits for this owner. Fewer
	 * leave enough for other keys, and are no reason to restart the instance.
	 */
	public boolean areManyStuck() {
		return 2 * stuck().values().stream().mapToLong(Long::longValue).sum() >= this.concurrency;
	}

	private record Run(String method, long deadlineNanos) {
	}

}

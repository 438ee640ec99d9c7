package dev.sm.internal.simulation;

import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Carries requests to the store and answers back: each with a delay of its own, so that
 * they overtake each other; sometimes it loses one of the two, sometimes it says that a
 * request failed and delivers it later, within the request timeout.
 */
public final class SimulatedNetwork {

	public static final long TIMEOUT_NANOS = 800_000_000L;

	private static final long MIN_DELAY_NANOS = 100_000L;

	private static final long LONG_DELAY_NANOS = 350_000_000L;

	private final SimulationTimeline time;

	private boolean faulty = true;

	private boolean reliable;

	private boolean down;

	public SimulatedNetwork(SimulationTimeline time) {
		this.time = time;
	}

	public void setFaulty(boolean faulty) {
		this.faulty = faulty;
	}

	public boolean isFaulty() {
		return this.faulty;
	}

	/** Whether a watch breaks just so. */
	public boolean breaks() {
		return this.time.chance(this.reliable ? 0 : 0.002);
	}

	/** Nothing is lost or late any more. */
	public void makeReliable() {
		this.faulty = false;
		this.reliable = true;
	}

	/** Whether the store is unavailable for all participants. */
	public void setDown(boolean down) {
		this.down = down;
	}

	public boolean isDown() {
		return this.down;
	}

	public long delayNanos() {
		if (!this.faulty || this.time.chance(0.85)) {
			return this.time.between(MIN_DELAY_NANOS, 3_000_000L);
		}
		return this.time.between(MIN_DELAY_NANOS, LONG_DELAY_NANOS);
	}

	/**
	 * Sends a request.
	 * @param <T> the answer
	 * @param reachable whether the sender reaches the network
	 * @param hears whether it is reached
	 * @param request what the store does
	 * @param answer takes the answer
	 * @param failure receives the reason
	 */
	public <T> void send(Supplier<Boolean> reachable, Supplier<Boolean> hears, Supplier<T> request, Consumer<T> answer,
			Consumer<String> failure) {
		if (this.down || !reachable.get()) {
			this.time.after(this.time.chance(0.5) ? delayNanos() : TIMEOUT_NANOS,
					() -> failure.accept("no connection"));
		}
		else if (this.faulty && this.time.chance(0.03)) {
			this.time.after(this.time.between(0, TIMEOUT_NANOS), () -> failure.accept("request lost"));
		}
		else if (this.faulty && this.time.chance(0.04)) {
			this.time.after(this.time.between(0, TIMEOUT_NANOS), () -> process(request));
			this.time.after(this.time.between(0, TIMEOUT_NANOS), () -> failure.accept("answer lost"));
		}
		else {
			this.time.after(delayNanos(), () -> exchange(hears, request, answer, failure));
		}
	}

	private <T> void process(Supplier<T> request) {
		if (!this.down) {
			try {
				request.get();
			}
			catch (RuntimeException ex) {
				this.time.note("store", "refuses: " + ex.getMessage());
			}
		}
	}

	private <T> void exchange(Supplier<Boolean> hears, Supplier<T> request, Consumer<T> answer,
			Consumer<String> failure) {
		if (this.down) {
			this.time.after(delayNanos(), () -> failure.accept("the store went away"));
			return;
		}
		T result;
		try {
			result = request.get();
		}
		catch (RuntimeException ex) {
			this.time.after(delayNanos(), () -> failure.accept(String.valueOf(ex.getMessage())));
			return;
		}
		this.time.after(delayNanos(), () -> {
			if (hears.get()) {
				answer.accept(result);
			}
			else {
				this.time.after(TIMEOUT_NANOS, () -> failure.accept("answer lost"));
			}
		});
	}

}

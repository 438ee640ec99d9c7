package dev.sm.internal.call;

import java.util.function.Supplier;

import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.peer.Request;

/**
 * Keeps calls away from an instance until its {@code ApplicationRunner}s have prepared
 * what keyed methods need.
 * <p>
 * An instance that is starting owns shards only while no ready one can take them. Its own
 * calls must work then. So must those of another instance that starts at the same time,
 * or the runners of both would wait for each other. So a starting instance accepts the
 * calls of starting instances, but only once it has made a call itself, which shows that
 * its runners have come as far.
 */
public final class Startup {

	/** The header that marks the calls of an instance that is starting. */
	static final String HEADER = "starting";

	private final Supplier<Stage> stage;

	private final Runnable markCalling;

	/**
	 * @param stage returns how far the application has started
	 * @param markCalling advances the stage from {@code LOADING} to {@code CALLING}
	 */
	public Startup(Supplier<Stage> stage, Runnable markCalling) {
		this.stage = stage;
		this.markCalling = markCalling;
	}

	Supplier<Stage> stage() {
		return this.stage;
	}

	Runnable markCalling() {
		return this.markCalling;
	}

	/** Whether this instance has started far enough to run a request. */
	boolean admits(Request request) {
		Stage now = this.stage.get();
		return now == Stage.READY || (now != Stage.LOADING && request.headers().containsKey(HEADER));
	}

}

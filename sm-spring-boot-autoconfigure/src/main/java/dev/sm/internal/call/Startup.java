package dev.sm.internal.call;

import dev.sm.internal.ownership.Offer.Stage;

/**
 * The start of the application, which keeps calls away until its runners have prepared
 * what keyed methods need.
 * <p>
 * An instance that is starting owns shards only while no ready one can take them. Its own
 * calls must work then. So must those of another instance that starts at the same time,
 * or the runners of both would wait for each other. An instance takes these once it has
 * made a call too, which shows that its runners have come as far.
 */
@FunctionalInterface
public interface Startup {

	/** The header that marks the calls of an instance that is starting. */
	String HEADER = "starting";

	/**
	 * Returns how far the application has started.
	 * @param calling whether it is about to call a keyed method
	 */
	Stage stage(boolean calling);

	default boolean admits(Request request) {
		return stage(false) == Stage.READY || (stage(false) != Stage.LOADING && request.headers().containsKey(HEADER));
	}

}

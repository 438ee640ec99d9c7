package dev.sm.internal.ownership;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The shards that a participant offers to own. Jobs without a shard parameter use this:
 * each is a shard that exists while some instance offers it, and that goes only to such
 * an instance.
 *
 * @param shards the ids of the offered shards
 * @param lastResort the offered shards that this participant should get only if no other
 * wants them
 * @param stage how far the application's startup has come. Participants at a later stage
 * are preferred as owners
 */
public record Offer(Set<String> shards, Set<String> lastResort, Stage stage) {

	/** The offer of a ready participant whose service gets its shards in another way. */
	public static final Offer NONE = new Offer(Set.of(), Set.of(), Stage.READY);

	public Offer {
		shards = Collections.unmodifiableSet(new TreeSet<>(shards));
		lastResort = Set.copyOf(lastResort);
	}

	/** Stages of an application's start, in their order. */
	public enum Stage {

		/**
		 * The application's runners may not yet have loaded the data that its work needs.
		 */
		LOADING,

		/**
		 * The application is not ready, but has called a keyed method, which needs an
		 * owner.
		 */
		CALLING,

		READY

	}

}

package dev.sm.internal.ownership;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The shards that a participant offers to own.
 *
 * @param shards their ids
 * @param lastResort those of them that it leaves to any participant that wants them
 * @param stage how far its application has started. It leaves every shard to the
 * participants that are further
 */
public record Offer(Set<String> shards, Set<String> lastResort, Stage stage) {

	/** For a service that gets its shards in another way. */
	public static final Offer NONE = new Offer(Set.of(), Set.of(), Stage.READY);

	public Offer {
		shards = Collections.unmodifiableSet(new TreeSet<>(shards));
		lastResort = Set.copyOf(lastResort);
	}

	/** Stages of an application's start, in their order. */
	public enum Stage {

		/** Its runners may not have loaded what its work needs. */
		LOADING,

		/** It is not ready, but has called a keyed method, which needs an owner. */
		CALLING,

		READY

	}

}

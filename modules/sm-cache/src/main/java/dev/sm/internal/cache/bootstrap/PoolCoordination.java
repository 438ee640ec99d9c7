package dev.sm.internal.cache.bootstrap;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;

/**
 * How the pools of this instance agree with other instances on weights and migrations.
 *
 * @param store is not closed with the pools
 * @param prefix the prefix of all of sm's keys, such as {@code /sm}
 * @param shared whether other processes use the store. If not, pools on servers refuse
 * migrations
 * @param startTimeout how long the start waits for the store
 * @param application the name of this application
 * @param service the name that the instances of this application share
 */
public record PoolCoordination(CoordinationStore store, String prefix, boolean shared, Duration startTimeout,
		String application, String service, String participantId, Duration sessionTtl) {

}

package dev.sm.internal.routing.forward;

import java.time.Duration;

/**
 * Settings for forwarding requests to the owner. Immutable.
 *
 * @param enabled whether to forward; otherwise, requests for other owners are rejected
 * with status 421
 * @param ownerWait how long a request waits for a shard that currently has no owner
 * @param timeout the maximum time without any data before the owner's response starts
 * @param connectTimeout the timeout for connecting to the owner
 * @param idleTimeout how long a connection to an owner stays open without a request
 * @param exposeOwner whether responses name the owner for clients that ask for it
 */
public record ForwardSettings(boolean enabled, Duration ownerWait, Duration timeout, Duration connectTimeout,
		Duration idleTimeout, boolean exposeOwner) {

}

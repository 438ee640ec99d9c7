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
 * @param maxHops the maximum number of times that a request is forwarded, 1 or more
 * @param handshakes the maximum number of threads that wait for the owners of WebSockets
 * @param exposeOwner whether responses name the owner for clients that ask for it
 */
public record ForwardSettings(boolean enabled, Duration ownerWait, Duration timeout, Duration connectTimeout,
		int maxHops, int handshakes, boolean exposeOwner) {

}

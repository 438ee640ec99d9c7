package dev.sm.internal.coordination.consul;

import java.util.function.Function;

import org.springframework.http.ResponseEntity;

/**
 * Sender of requests to the agent within one time limit.
 */
interface ConsulCalls {

	/**
	 * Sends a request, and retries it while there is time if that is safe: there was no
	 * connection, or the request is repeatable and failed temporarily.
	 * @param name the name of the request, for messages
	 * @param repeatable whether it may be sent again when its outcome is unknown
	 * @throws dev.sm.coordination.CoordinationException if there is none in time
	 */
	ConsulResponse ask(String name, boolean repeatable, Function<ConsulApi, ResponseEntity<byte[]>> request);

	/**
	 * Waits briefly before a retry.
	 * @return whether there is time for it
	 */
	boolean pause();

	/** Creates the exception for an error response. */
	RuntimeException refused(String name, ConsulResponse response);

}

package dev.sm.internal.call;

import java.util.Map;

import dev.sm.internal.peer.Peer;

/**
 * The application's instances, as far as this one can send them requests. Thread-safe.
 */
public interface Peers {

	/** Returns this instance and those that have registered a port, by participant id. */
	Map<String, Peer> byParticipant();

	/** Whether the application has keyed methods or inboxes. */
	boolean hasKeyedWork();

}

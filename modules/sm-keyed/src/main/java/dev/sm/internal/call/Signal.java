package dev.sm.internal.call;

/**
 * One event of a {@code Flux}, which the owner sends to the subscribing instance.
 *
 * @param stream the id of the stream
 * @param body an element as JSON, an exception, or nothing
 */
record Signal(String stream, Type type, byte[] body) {

	enum Type {

		NEXT, ERROR, COMPLETE

	}

}

package dev.sm.internal.peer;

import java.util.Map;

/**
 * What one instance asks of another.
 *
 * @param target the id of a keyed method, or the name of an internal operation, such as
 * the poll of streams
 * @param headers the context of the call, such as the trace and the user
 * @param body the encoded arguments of the method or operation
 */
public record Request(String target, Map<String, String> headers, byte[] body) {

}

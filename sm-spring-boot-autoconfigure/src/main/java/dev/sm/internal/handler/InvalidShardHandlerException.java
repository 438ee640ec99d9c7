package dev.sm.internal.handler;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a method of a shard handler has an invalid signature.
 */
@SuppressWarnings("serial")
public class InvalidShardHandlerException extends IllegalStateException {

	private final Class<?> handlerType;

	private final @Nullable String method;

	private final String reason;

	public InvalidShardHandlerException(Class<?> handlerType, @Nullable String method, String reason) {
		super("shard handler '" + handlerType.getName() + "'" + ((method != null) ? ", method '" + method + "'" : "")
				+ ": " + reason);
		this.handlerType = handlerType;
		this.method = method;
		this.reason = reason;
	}

	public Class<?> getHandlerType() {
		return this.handlerType;
	}

	/**
	 * Returns the invalid method.
	 * @return its name and parameter types, or {@code null} if the class is invalid
	 */
	public @Nullable String getMethod() {
		return this.method;
	}

	/**
	 * Returns the problem and the valid form.
	 * @return the reason, without class and method
	 */
	public String getReason() {
		return this.reason;
	}

}

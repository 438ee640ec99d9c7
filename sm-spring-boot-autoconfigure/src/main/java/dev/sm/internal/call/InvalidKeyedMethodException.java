package dev.sm.internal.call;

import java.lang.reflect.Method;

import org.springframework.util.ClassUtils;

/** Thrown at startup for a keyed method that cannot be called on another instance. */
@SuppressWarnings("serial")
public final class InvalidKeyedMethodException extends RuntimeException {

	private final String action;

	public InvalidKeyedMethodException(Method method, String problem, String action) {
		super("The keyed method " + ClassUtils.getQualifiedMethodName(method) + " " + problem + ".");
		this.action = action;
	}

	/** Returns what the developer must change, for Spring Boot's failure analysis. */
	public String getAction() {
		return this.action;
	}

}

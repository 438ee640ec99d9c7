package dev.sm.internal.call;

import java.lang.reflect.Method;

import dev.sm.internal.start.StartFailureException;

import org.springframework.util.ClassUtils;

/** Thrown at startup for a keyed method that cannot be called on another instance. */
@SuppressWarnings("serial")
public final class InvalidKeyedMethodException extends StartFailureException {

	public InvalidKeyedMethodException(Method method, String problem, String action) {
		super("The keyed method " + ClassUtils.getQualifiedMethodName(method) + " " + problem + ".", action);
	}

}

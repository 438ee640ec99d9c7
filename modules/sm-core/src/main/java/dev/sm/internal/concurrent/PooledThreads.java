package dev.sm.internal.concurrent;

import org.slf4j.MDC;

import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.util.ClassUtils;

/** What the application's code must not leave on a thread that sm uses again. */
public final class PooledThreads {

	/** Whether the application has Spring Security. */
	public static final boolean SECURITY = ClassUtils.isPresent(
			"org.springframework.security.core.context.SecurityContextHolder", PooledThreads.class.getClassLoader());

	private PooledThreads() {
	}

	/**
	 * Removes the user and the log context, which the next task would take for its own.
	 */
	public static void clear() {
		MDC.clear();
		if (SECURITY) {
			SecurityContextHolder.clearContext();
		}
	}

}

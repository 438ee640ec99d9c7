package dev.sm.internal.ownership.lifecycle;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/**
 * Phases of sm's lifecycle beans, and the time that each has to stop. Phases start
 * upwards and stop downwards.
 */
public final class ShutdownPhases {

	/**
	 * Above the phases of Boot's web server, which are 1024 and 2048 below the default.
	 * Below the default phase, whose beans may use shards until they have stopped.
	 */
	public static final int OWNERSHIP = SmartLifecycle.DEFAULT_PHASE - 512;

	/** Stops after ownership, and before the web server waits for its requests. */
	public static final int LONG_POLLS = OWNERSHIP - 256;

	/** Stops after the web server, and after Spring's executors, whose tasks may call. */
	public static final int SESSION = Integer.MAX_VALUE / 2 - 1;

	/** Stops last, once the other instances can see that this one is gone. */
	public static final int CALLS = SESSION - 1;

	private static final Duration MAX_RESERVE = Duration.ofSeconds(1);

	private ShutdownPhases() {
	}

	/** How long Spring waits for the beans of one phase to stop. */
	public static Duration timeout(Environment environment) {
		return DurationStyle
			.detectAndParse(environment.getProperty("spring.lifecycle.timeout-per-shutdown-phase", "30s"));
	}

	/**
	 * The timeout of a phase, less a reserve in which the bean can still end gracefully.
	 */
	public static Duration budget(Environment environment) {
		Duration timeout = timeout(environment);
		return timeout.minus(reserve(timeout));
	}

	/**
	 * The part of a time to stop that is kept for the last steps: a tenth, and at most
	 * one second. Without it, the session could not be closed, and the remaining shards
	 * would wait until its TTL expires.
	 */
	public static Duration reserve(Duration time) {
		return Collections.min(List.of(time.dividedBy(10), MAX_RESERVE));
	}

}

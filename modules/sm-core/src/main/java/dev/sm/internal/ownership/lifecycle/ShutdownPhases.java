package dev.sm.internal.ownership.lifecycle;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/**
 * The phases of sm's lifecycle beans, and the time that each has to stop. Spring starts
 * the lowest phase first, and stops the highest phase first.
 */
public final class ShutdownPhases {

	/**
	 * Ownership stops after the beans of the default phase, which may use shards until
	 * they have stopped. It stops before Boot's web server, whose phases are 1024 and
	 * 2048 below the default.
	 */
	public static final int OWNERSHIP = SmartLifecycle.DEFAULT_PHASE - 512;

	/**
	 * Long polls end after ownership, and before the web server's graceful shutdown,
	 * which would otherwise wait for them.
	 */
	public static final int LONG_POLLS = OWNERSHIP - 256;

	/** Follows the phase of Spring's executors, and waits for those that skip it. */
	public static final int LATE_EXECUTORS = Integer.MAX_VALUE / 2 - 1;

	/**
	 * The backplane stops after the web server and Spring's executors, whose work may
	 * still publish. It needs the session to pass on its last messages.
	 */
	public static final int BACKPLANE = LATE_EXECUTORS - 1;

	/**
	 * The session ends after the web server and Spring's executors have stopped, because
	 * their requests and tasks may still call keyed methods.
	 */
	public static final int SESSION = BACKPLANE - 1;

	/** Calls stop last, once the other instances can see that this one is gone. */
	public static final int CALLS = SESSION - 1;

	private static final Duration MAX_RESERVE = Duration.ofSeconds(1);

	private ShutdownPhases() {
	}

	/** How long Spring waits for the beans of one phase to stop. */
	public static Duration timeout(Environment environment) {
		return DurationStyle
			.detectAndParse(environment.getProperty("spring.lifecycle.timeout-per-shutdown-phase", "30s"));
	}

	/** Returns the timeout of a phase, minus the {@linkplain #reserve reserve}. */
	public static Duration budget(Environment environment) {
		Duration timeout = timeout(environment);
		return timeout.minus(reserve(timeout));
	}

	/**
	 * Returns how much of a shutdown's time is kept for its last steps: a tenth, and at
	 * most one second. Otherwise there might be no time to close the session, and the
	 * remaining shards would get no new owner until its TTL expires.
	 */
	public static Duration reserve(Duration time) {
		return Collections.min(List.of(time.dividedBy(10), MAX_RESERVE));
	}

}

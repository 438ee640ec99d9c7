package dev.sm.internal.ownership.lifecycle;

import java.time.Duration;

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

	/** Stops after ownership, and before the graceful shutdown of the web server. */
	public static final int GRACE_PERIOD = OWNERSHIP - 256;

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
		Duration tenth = timeout.dividedBy(10);
		return timeout.minus((tenth.compareTo(MAX_RESERVE) < 0) ? tenth : MAX_RESERVE);
	}

}

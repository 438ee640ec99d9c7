package dev.sm.event;

import java.security.Principal;

import org.jspecify.annotations.Nullable;

/**
 * Log of operators' actions. Thread-safe.
 * <p>
 * Unstable: any release may change this type. To record the actions, listen for
 * {@link OperatorAction} events.
 */
@FunctionalInterface
public interface OperatorLog {

	/** A log that records nothing. */
	OperatorLog NONE = (action) -> {
	};

	/**
	 * Records a request.
	 * @param action the request with its outcome
	 */
	void record(OperatorAction action);

	/**
	 * Returns the name of the current user.
	 * @param principal the user, or {@code null}
	 * @return the name, or {@code anonymous}
	 */
	static String name(@Nullable Principal principal) {
		return (principal != null) ? String.valueOf(principal.getName()) : "anonymous";
	}

}

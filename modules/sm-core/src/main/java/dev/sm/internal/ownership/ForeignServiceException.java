package dev.sm.internal.ownership;

import dev.sm.internal.start.SettingText;
import dev.sm.internal.start.StartFailureException;

/** Thrown when an application wants to own shards of another application's service. */
@SuppressWarnings("serial")
public class ForeignServiceException extends StartFailureException {

	/**
	 * Creates an exception that tells the user how to resolve the conflict.
	 * @param key the key in the store that records the service's application
	 */
	public ForeignServiceException(String service, Application owner, Application own, String key) {
		super("The service '" + service + "' belongs to the application " + owner + ". This application is " + own
				+ ", and would get a part of the other's shards.",
				(!own.mainClass().isEmpty() ? "Set 'spring.application.name', and use a service name of its own."
						: "Give the service another name, as in @ShardHandler(\"" + own.name() + "-" + service + "\").")
						+ " If this is the same application under a new name, set 'sm.service="
						+ SettingText.write(owner.name())
						+ "'. If the other one has given up the service, delete the key '" + key
						+ "' in the coordination store.");
	}

}

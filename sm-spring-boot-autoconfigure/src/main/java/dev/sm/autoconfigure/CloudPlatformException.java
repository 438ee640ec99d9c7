package dev.sm.autoconfigure;

import dev.sm.internal.operations.diagnostics.StartFailureException;

import org.springframework.boot.cloud.CloudPlatform;

/**
 * Thrown when the application runs on a cloud platform without a shared coordination
 * store.
 */
@SuppressWarnings("serial")
final class CloudPlatformException extends StartFailureException {

	CloudPlatformException(CloudPlatform platform) {
		super("The application runs on the cloud platform " + platform
				+ ", and no coordination store is configured. Without one, " + "every instance would own all shards.",
				"Set 'sm.coordination.type' to a store that all instances share, such as jdbc, or to local if "
						+ "there is only one instance.",
				null);
	}

}

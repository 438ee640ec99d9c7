package dev.sm.autoconfigure;

import java.util.Set;

import dev.sm.internal.operations.diagnostics.StartFailureException;

/** Thrown when a shard handler names a service that is not configured. */
@SuppressWarnings("serial")
final class UnknownServiceException extends StartFailureException {

	UnknownServiceException(String service, Object handler, Set<String> known) {
		super("The shard handler " + handler + " names the service '" + service
				+ "', but this application takes part in " + known + ".",
				"Set 'sm.shards.services." + service
						+ ".count' to take part in this service, or name another service in " + "@ShardHandler.",
				null);
	}

}

package dev.sm.internal.handler;

import java.util.List;

/**
 * Thrown when a service has more than one shard handler.
 */
@SuppressWarnings("serial")
public class DuplicateShardHandlerException extends IllegalStateException {

	private final String service;

	private final List<String> handlers;

	public DuplicateShardHandlerException(String service, List<String> handlers) {
		super("service '" + service + "' must have one shard handler (had " + handlers + ")");
		this.service = service;
		this.handlers = List.copyOf(handlers);
	}

	public String getService() {
		return this.service;
	}

	/**
	 * Returns the handlers.
	 * @return each as bean name and class
	 */
	public List<String> getHandlers() {
		return this.handlers;
	}

}

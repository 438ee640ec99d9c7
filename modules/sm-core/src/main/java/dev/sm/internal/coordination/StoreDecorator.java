package dev.sm.internal.coordination;

import dev.sm.coordination.CoordinationStore;

/** Decorator of the coordination store that ownership uses. */
@FunctionalInterface
public interface StoreDecorator {

	/**
	 * Decorates a store.
	 * @param store the store
	 * @return a store that calls it and adds behavior
	 */
	CoordinationStore decorate(CoordinationStore store);

}

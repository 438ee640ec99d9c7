package dev.sm.internal.operations.console;

/**
 * Source of the console's data.
 */
@FunctionalInterface
public interface ConsoleSource {

	/**
	 * Returns the current state. One thread calls this about once a second; it must not
	 * block.
	 */
	ConsoleView view();

}

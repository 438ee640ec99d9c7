package dev.sm.internal.operations.console;

/**
 * Message to a browser.
 */
record Message(String name, Object data) {

}

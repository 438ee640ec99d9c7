package dev.sm.internal.operations.console;

/**
 * Message to a browser.
 *
 * @param name the type of the event
 * @param data the content, for JSON
 */
record Message(String name, Object data) {

}

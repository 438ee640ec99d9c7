package dev.sm.internal.coordination;

/**
 * The coordination store as operators see it.
 *
 * @param type a value of {@code sm.coordination.type}, or the class of the application's
 * own store
 * @param local whether only this JVM shares the store
 */
public record StoreDescription(String type, boolean local) {

}

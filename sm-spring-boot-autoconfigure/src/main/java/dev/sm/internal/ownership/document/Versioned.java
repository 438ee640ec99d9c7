package dev.sm.internal.ownership.document;

/**
 * Document with the revision at which it was read.
 */
public record Versioned<T>(T value, long revision) {

}

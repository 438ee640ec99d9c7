package dev.sm.internal.ownership.document;

/**
 * Document with the revision at which it was read.
 *
 * @param value the document
 * @param revision the revision of its key
 */
public record Versioned<T>(T value, long revision) {

}

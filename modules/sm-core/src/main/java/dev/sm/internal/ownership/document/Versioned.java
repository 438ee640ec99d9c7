package dev.sm.internal.ownership.document;

/**
 * A parsed document with the revision of its key. A transaction compares that revision to
 * make sure that the document has not changed since it was read.
 */
public record Versioned<T>(T value, long revision) {

}

package dev.sm.storage;

/**
 * Key and value as a node stores them. The arrays are not copied; two pairs are equal
 * only if they share them.
 *
 * @param key the key
 * @param value the value
 */
public record KeyValue(byte[] key, byte[] value) {

}

package dev.sm.storage;

/**
 * Key that has moved, with the token of the staged copy that contains its value. The
 * array is not copied.
 *
 * @param key the key
 * @param token the token
 */
public record KeyMove(byte[] key, String token) {

}

package dev.sm.internal.state.receipt;

/**
 * The stored answer to a request that has an id. It commits together with the request's
 * change, and is never updated.
 *
 * @param requestHash the hash of the service, the state, the key and the request id
 * @param keyHash the hash of the key
 * @param fingerprintHash the hash of the text that says what the request asked for
 * @param answer the JSON of what the change returned
 * @param expiresAtEpochMillis when the cleanup may delete the receipt, since 1970
 */
public record Receipt(String requestHash, String keyHash, String fingerprintHash, byte[] answer,
		long expiresAtEpochMillis) {
}

package dev.sm.internal.coordination.consul;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Operation of a Consul transaction, together with its role, which decides how to treat a
 * failure.
 */
record ConsulOp(String key, Role role, Map<String, Object> body) {

	/** Role of an operation. */
	enum Role {

		/** A compare of the caller: if it fails, the transaction is rejected. */
		COMPARE,

		/**
		 * A compare of this store itself: if it fails, the store reads the keys again.
		 */
		GUARD,

		/** A write bound to a session. */
		LOCK,

		/** Any other write. */
		WRITE

	}

	static ConsulOp absent(String key) {
		return new ConsulOp(key, Role.COMPARE, body("check-not-exists", key));
	}

	static ConsulOp unchanged(String key, Role role, long revision) {
		Map<String, Object> body = body("check-index", key);
		body.put("Index", revision);
		return new ConsulOp(key, role, body);
	}

	/** Writes a key and keeps its session. */
	static ConsulOp set(String key, String value, long flag) {
		return new ConsulOp(key, Role.WRITE, written("set", key, value, flag));
	}

	/** Writes a key if it is at a revision; 0 means absent. */
	static ConsulOp setIf(String key, Role role, String value, long flag, long revision) {
		Map<String, Object> body = written("cas", key, value, flag);
		body.put("Index", revision);
		return new ConsulOp(key, role, body);
	}

	/** Writes a key and binds it, if it is not bound to another session. */
	static ConsulOp lock(String key, String value, long flag, String session) {
		Map<String, Object> body = written("lock", key, value, flag);
		body.put("Session", session);
		return new ConsulOp(key, Role.LOCK, body);
	}

	static ConsulOp delete(String key) {
		return new ConsulOp(key, Role.WRITE, body("delete", key));
	}

	private static Map<String, Object> written(String operation, String key, String value, long flag) {
		Map<String, Object> body = body(operation, key);
		body.put("Value", Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.UTF_8)));
		body.put("Flags", flag);
		return body;
	}

	private static Map<String, Object> body(String operation, String key) {
		Map<String, Object> body = new LinkedHashMap<>();
		body.put("Verb", operation);
		body.put("Key", ConsulKeys.encode(key));
		return body;
	}

	/**
	 * Current state of a key.
	 *
	 * @param revision the revision of the key; 0 if it is absent
	 * @param session the session that it is bound to, or {@code null}
	 */
	record Present(long revision, @Nullable String session) {

	}

}

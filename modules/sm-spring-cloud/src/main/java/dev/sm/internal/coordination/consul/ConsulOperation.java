package dev.sm.internal.coordination.consul;

import java.util.Map;

/**
 * Operation in a transaction of Consul.
 *
 * @param item its key, and the value or the index where the verb takes one
 */
record ConsulOperation(String verb, ConsulItem item) {

	/** Reads a key, and fails the transaction if it is absent. */
	static ConsulOperation get(String key) {
		return of("get", key, 0);
	}

	/** Reads all keys that start with a text. */
	static ConsulOperation getTree(String start) {
		return of("get-tree", start, 0);
	}

	/** Fails the transaction unless a key is at an index; 0 stands for absent. */
	static ConsulOperation check(String key, long index) {
		return of((index == 0) ? "check-not-exists" : "check-index", key, index);
	}

	/**
	 * Fails the transaction unless the token may write below a path. Every read needs it:
	 * Consul silently leaves out the keys that a token may not read.
	 */
	static ConsulOperation checkAccess(String path) {
		return check(path + "/.access", 0);
	}

	static ConsulOperation set(String key, String value) {
		return set(ConsulItem.of(key, value, null, false));
	}

	static ConsulOperation set(ConsulItem item) {
		return new ConsulOperation("set", item);
	}

	static ConsulOperation delete(String key) {
		return of("delete", key, 0);
	}

	/** Deletes a key, and fails the transaction if it was written since it was read. */
	static ConsulOperation deleteUnchanged(ConsulItem item) {
		return of("delete-cas", item.key(), item.index());
	}

	private static ConsulOperation of(String verb, String key, long index) {
		return new ConsulOperation(verb, new ConsulItem(key, "", 0, index, 0));
	}

	Map<String, Object> json() {
		return Map.of("KV", Map.of("Verb", this.verb, "Key", this.item.key().substring(1), "Value", this.item.value(),
				"Flags", this.item.flags(), "Index", this.item.index()));
	}

}

package dev.sm.internal.coordination.consul;

import java.util.List;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import org.jspecify.annotations.Nullable;

/**
 * Reader of keys in Consul's consistent mode.
 */
final class ConsulReads {

	private final ConsulCalls calls;

	ConsulReads(ConsulCalls calls) {
		this.calls = calls;
	}

	@Nullable Entry get(String key) {
		ConsulResponse response = this.calls.ask("get", true, (api) -> api.get(ConsulKeys.encode(key)));
		if (!response.isOk() && !response.isAbsent()) {
			throw this.calls.refused("get", response);
		}
		List<Entry> found = ConsulJson.entries(response, key);
		return found.isEmpty() ? null : found.get(0);
	}

	/**
	 * Reads all keys below a prefix. Consul returns the index of the last change below
	 * the prefix, not that of the store. So the index of the store is read first, and no
	 * change up to it can be missing.
	 */
	Snapshot list(String prefix) {
		long revision = revision(prefix);
		ConsulResponse response = this.calls.ask("list", true, (api) -> api.list(ConsulKeys.encode(prefix)));
		if (!response.isOk() && !response.isAbsent()) {
			throw this.calls.refused("list", response);
		}
		return new Snapshot(Math.max(revision, response.index()), ConsulJson.entries(response, prefix));
	}

	/**
	 * Reads the revision of the store, which Consul returns for an absent key.
	 * @param key a key that may be read
	 */
	long revision(String key) {
		ConsulResponse response = this.calls.ask("read revision", true, (api) -> api.get(ConsulKeys.absentBelow(key)));
		if (!response.isAbsent()) {
			throw this.calls.refused("read revision", response);
		}
		return Math.max(1, response.index());
	}

}

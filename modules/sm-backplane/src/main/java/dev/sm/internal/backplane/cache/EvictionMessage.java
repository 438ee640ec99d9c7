package dev.sm.internal.backplane.cache;

import java.util.List;

import dev.sm.internal.backplane.Backplane;
import tools.jackson.databind.json.JsonMapper;

/**
 * The evictions of one transaction or method. A transaction sends them before its commit,
 * and again at its end.
 *
 * @param transaction a random number that these messages share, or
 * {@link #NO_TRANSACTION}
 */
record EvictionMessage(List<Eviction> evictions, long transaction, boolean beforeCommit) {

	static final long NO_TRANSACTION = 0;

	static EvictionMessage of(List<CacheChange> changes, long transaction, boolean beforeCommit) {
		return new EvictionMessage(changes.stream().map(CacheChange::eviction).distinct().toList(), transaction,
				beforeCommit);
	}

	/** If the keys do not fit into one message, it clears their caches. */
	byte[] encode() {
		byte[] json = JsonMapper.shared().writeValueAsBytes(this);
		if (json.length <= Backplane.MAX_MESSAGE_BYTES) {
			return json;
		}
		List<Eviction> whole = this.evictions.stream()
			.map((each) -> new Eviction(each.cache(), null))
			.distinct()
			.toList();
		return JsonMapper.shared().writeValueAsBytes(new EvictionMessage(whole, this.transaction, this.beforeCommit));
	}

	static EvictionMessage decode(byte[] json) {
		return JsonMapper.shared().readValue(json, EvictionMessage.class);
	}

}

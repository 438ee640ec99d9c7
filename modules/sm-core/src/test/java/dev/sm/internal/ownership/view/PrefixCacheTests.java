package dev.sm.internal.ownership.view;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.ownership.view.ServiceAction.ListKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Watch events and the responses to own writes arrive in any order. If a key went back to
 * an earlier value, a participant would add a shard again that it has handed over.
 */
class PrefixCacheTests {

	private static final String KEY = "/sm/orders/assignments/p1";

	private final ActionQueue out = new ActionQueue();

	private final List<String> seen = new ArrayList<>();

	private final PrefixCache cache = new PrefixCache(KEY, Set.of(), 0,
			(key, entry) -> this.seen.add((entry != null) ? entry.value() : "deleted"));

	@BeforeEach
	void listNothing() {
		answer(requestList(), new Snapshot(1, List.of()));
	}

	@Test
	void lateWatchEventDoesNotUndoAnOwnWrite() {
		written("own", 3);
		watched("older", 2);
		watched("own", 3);
		watched("newer", 4);
		assertThat(this.seen).containsExactly("own", "newer");
	}

	@Test
	void lateResponseDoesNotUndoANewerChange() {
		watched("newer", 3);
		written("own", 2);
		assertThat(this.seen).containsExactly("newer");
	}

	@Test
	void lateListDoesNotUndoAnOwnWrite() {
		ListKeys request = requestList();
		written("own", 3);
		answer(request, new Snapshot(2, List.of()));
		assertThat(this.seen).containsExactly("own");
	}

	@Test
	void cacheIsOutOfSyncUntilARequestedListHasShownWhatIsGone() {
		watched("old", 2);
		ListKeys request = requestList();
		assertThat(this.cache.synced()).isFalse();
		answer(request, new Snapshot(3, List.of()));
		assertThat(this.cache.synced()).isTrue();
		assertThat(this.seen).containsExactly("old", "deleted");
	}

	private ListKeys requestList() {
		this.cache.refresh();
		this.cache.advance(this.out, 0);
		List<ServiceAction> actions = this.out.drain();
		return (ListKeys) actions.get(actions.size() - 1);
	}

	private void answer(ListKeys request, Snapshot snapshot) {
		this.out.listed(request.requestId(), snapshot, "", 0);
	}

	private void written(String value, long revision) {
		this.cache.applied(Transaction.builder().put(KEY, value).build(), revision);
	}

	private void watched(String value, long revision) {
		this.cache.watched(List.of(new WatchEvent(KEY, revision, new Entry(KEY, value, revision, null))), revision);
	}

}

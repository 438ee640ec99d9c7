package dev.sm.internal.coordination.polling;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.coordination.HistoryWatch;
import dev.sm.internal.coordination.polling.PollingBackend.Changes;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A watch gets either every change or a gap. If it missed a delete silently, its instance
 * would take a dead owner for alive. The server here deletes one key at each revision.
 */
class ChangeFeedTests {

	private final ChangeFeed feed = new ChangeFeed("the store");

	private long purgedUpTo;

	@Test
	void watchGetsAGapIfTheServerHasPurgedAChangeBetweenTwoPolls() {
		List<String> seen = watchAfter(0);
		pollAtRevision(1);
		this.purgedUpTo = 2;
		pollAtRevision(3);
		pollAtRevision(4);
		assertThat(seen).containsExactly("delete 1", "gap");
	}

	@Test
	void watchGoesOnIfTheServerHasPurgedOnlyWhatItHasSeen() {
		List<String> seen = watchAfter(0);
		pollAtRevision(1);
		this.purgedUpTo = 1;
		pollAtRevision(2);
		assertThat(seen).containsExactly("delete 1", "delete 2");
	}

	@Test
	void watchGetsAGapIfTheServerFallsBackToAnEarlierRevision() {
		List<String> seen = watchAfter(2);
		pollAtRevision(2);
		pollAtRevision(1);
		pollAtRevision(3);
		assertThat(seen).containsExactly("gap");
	}

	@Test
	void watchThatStartsBeforeAPurgedChangeGetsAGap() {
		this.purgedUpTo = 1;
		List<String> seen = watchAfter(0);
		pollAtRevision(2);
		assertThat(seen).containsExactly("gap");
	}

	@Test
	void watchThatStartsAtARevisionThatTheServerLacksGetsAGap() {
		List<String> seen = watchAfter(2);
		pollAtRevision(1);
		assertThat(seen).containsExactly("gap");
	}

	@Test
	void watchesThatStartTogetherEachBeginAtTheirOwnRevision() {
		List<String> earlier = watchAfter(0);
		List<String> later = watchAfter(1);
		pollAtRevision(2);
		assertThat(earlier).containsExactly("delete 1", "delete 2");
		assertThat(later).containsExactly("delete 2");
	}

	@Test
	void watchThatStartsWhileAnotherGetsAGapIsServedByTheNextPoll() {
		watchAfter(0);
		pollAtRevision(1);
		this.purgedUpTo = 2;
		List<String> seen = watchAfter(2);
		pollAtRevision(3);
		pollAtRevision(3);
		assertThat(seen).containsExactly("delete 3");
	}

	@Test
	void watchThatStartsDuringAnOutageIsServedAfterIt() {
		List<String> seen = watchAfter(0);
		assertThatExceptionOfType(CoordinationException.class).isThrownBy(() -> this.feed.poll((after) -> {
			throw new CoordinationException("gone away");
		}));
		pollAtRevision(1);
		assertThat(seen).containsExactly("delete 1");
	}

	@Test
	void endingTheWatchesGivesAGapOnlyToThoseThatHaveBeenServed() {
		List<String> former = watchAfter(1);
		pollAtRevision(1);
		this.feed.endWatches();
		List<String> next = watchAfter(0);
		pollAtRevision(1);
		pollAtRevision(2);
		assertThat(former).containsExactly("gap");
		assertThat(next).containsExactly("delete 1", "delete 2");
	}

	private void pollAtRevision(long revision) {
		this.feed.poll((after) -> Changes.of(revision, this.purgedUpTo,
				LongStream.rangeClosed(Math.max(after, this.purgedUpTo) + 1, revision)
					.mapToObj((each) -> new WatchEvent("/owners/" + each, each, null))
					.toList()));
	}

	private List<String> watchAfter(long start) {
		List<String> seen = new ArrayList<>();
		this.feed.join(new HistoryWatch(this.feed, Runnable::run, "/owners", start, new WatchListener() {

			@Override
			public void onEvents(List<WatchEvent> events, long revision) {
				events.forEach((event) -> seen.add("delete " + event.revision()));
			}

			@Override
			public void onGap(String reason) {
				seen.add("gap");
			}

		}));
		return seen;
	}

}

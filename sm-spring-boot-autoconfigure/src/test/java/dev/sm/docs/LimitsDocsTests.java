package dev.sm.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.fixture.SourceTree;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Every row of the tables of limits has an existing test that goes beyond the limit.
 */
class LimitsDocsTests {

	private static final Path PAGE = Path.of("..", "docs", "limits.md");

	private static final Map<String, String> TESTS = Map.ofEntries(
			Map.entry("id of a shard", "ShardSpecTests.idHasAtMost200Characters"),
			Map.entry("task of a shard", "ShardSpecTests.taskIsMeasuredInBytes"),
			Map.entry("fixed shards of a service", "SmPropertiesTests.refusesWhatIsOutOfRange"),
			Map.entry("name of a service", "SmPropertiesTests.refusesAServiceThatLeavesNoRoomForEveryId"),
			Map.entry("id of a participant", "SmPropertiesTests.refusesAParticipantIdThatDoesNotFitIntoAKey"),
			Map.entry("`sm.coordination.prefix`", "SmPropertiesTests.refusesAPrefixThatLeavesNoRoomForEveryId"),
			Map.entry("weight of a shard", "ShardSpecTests.weightHasARange"),
			Map.entry("keyed state in memory", "DurableStatesTests.leastRecentlyUsedValuesAreEvictedFromTheCache"),
			Map.entry("calls from one instance to one owner",
					"BulkheadTests.waitingAndNewCallsAreRejectedWhileTheOwnerIsStalled"),
			Map.entry("transactions of calls, jobs and listeners",
					"TransactionLimiterTests.oneKeyMayTakeThePoolLessOneAndANestedTransactionTheLast"),
			Map.entry("transactions of `@OnShardAdd` methods",
					"TransactionLimiterTests.addsLeaveHalfThePoolToOtherWork"),
			Map.entry("key of a state", "KeyedStateContractTests.keyThatIsTooLongOrNoUnicodeGetsNoValue"),
			Map.entry("key of a message, and name of a timer",
					"InboxLimitsTests.keysAndNamesOfTimersAreMeasuredInBytes"),
			Map.entry("request id", "InvokeOnceContractTests.requestIdThatIsTooLongChangesNothing"),
			Map.entry("answer of `invokeOnce`", "InvokeOnceContractTests.answerThatCannotBeStoredChangesNothing"),
			Map.entry("argument or result of a keyed method",
					"CallLimitsTests.argumentOrResultThatIsTooLargeFailsItsCall"),
			Map.entry("value of a state", "JdbcStateTableTests.valueThatIsTooLargeIsRejected"),
			Map.entry("message", "InboxLimitsTests.messageThatIsTooLargeIsRejected"),
			Map.entry("values of `ThreadLocalAccessor` beans in a message",
					"MessageContextTests.contextThatIsTooLargeIsRejected"),
			Map.entry("value or message on MySQL and MariaDB",
					"InboxLimitsTests.messageThatExceedsThePacketIsRejectedBeforeItJoinsAnUpdate"),
			Map.entry("`invoke` of a live object",
					"StateFailoverTests.lateCheckAndFlushFailOnlyTheCallersThatHoldAConnection"),
			Map.entry("write-behind update",
					"StateFailoverTests.lateCheckAndFlushFailOnlyTheCallersThatHoldAConnection"),
			Map.entry("transaction with a snapshot, as on MySQL and MariaDB",
					"WriteBehindTests.fullPoolFailsOnlyTheReadOfAKeyThatWasFlushedDuringTheTransaction"),
			Map.entry("third writing transaction of a key",
					"KeyLimiterTests.thirdCallForAKeyIsRefusedAndOtherKeysGoOn"),
			Map.entry("transaction of a call, job or listener",
					"TransactionLimiterTests.oneKeyMayTakeThePoolLessOneAndANestedTransactionTheLast"),
			Map.entry("transaction of an `@OnShardAdd` method",
					"TransactionLimiterTests.addThatGetsNoConnectionGivesItsPermitBack"),
			Map.entry("key, with its prefix", "KeyEncoderTests.longKeyIsRefusedAndNotReportedInFull"),
			Map.entry("value", "CompressedValueTests.valueThatIsTooLargeIsRefusedBeforeAnythingIsSent"),
			Map.entry("decompressed value", "CompressedValueTests.lengthThatCannotBeIsNotAllocated"),
			Map.entry("value that a migration moves",
					"KeyMoverTests.valueThatIsTooLargeForTheTimeoutIsRejectedAloneAndUnread"),
			Map.entry("key of a JDBC node", "JdbcNodeTests.keysUpToTheMaximumLengthAreAccepted"),
			Map.entry("value of a JDBC node", "JdbcNodeTests.valueBeyondTheLimitIsRefused"),
			Map.entry("entries of a memory node", "MemoryNodeTests.entriesBeyondTheLimitAreEvicted"),
			Map.entry("entries of a near cache", "NearNodeTests.keepsSoManyAndNoMore"),
			Map.entry("operations in flight per node", "LoadRaceTests.noMoreWaitForANodeThanMay"),
			Map.entry("shards in one answer of `shards`", "ShardsEndpointTests.atMostThousandShardsAreShown"),
			Map.entry("shards in one answer of `jobs`",
					"ConsolePageTests.showsAndOperatesOneFailingJobAmongTenThousandShards"),
			Map.entry("browsers at the console", "ConsoleTests.refusesTooManyBrowsers"),
			Map.entry("request body", "BodyLimitTests.oneByteMoreThanMayBeIsRefused"),
			Map.entry("queued application events",
					"AsyncEventPublisherTests.aListenerThatHangsHoldsUpNobodyAndItsEventsAreBounded"),
			Map.entry("key in a coordination store", "KeysTests.longestKeyIsMeasuredInBytes"),
			Map.entry("value in a coordination store", "KeysTests.largestValueIsMeasuredInBytes"),
			Map.entry("keys and values of a Raft group", "RaftStateTests.fullStoreRefusesMore"),
			Map.entry("value over HTTP", "RaftHttpTests.oneMoreThanMayBeIsRefused"),
			Map.entry("watches over HTTP", "KeyWatchesTests.thereAreSoManyAndNoMore"));

	@Test
	void everyLimitHasItsTest() throws IOException {
		List<String> limits = Files.readAllLines(PAGE)
			.stream()
			.filter((line) -> line.startsWith("| ") && !line.startsWith("| what |"))
			.map((line) -> line.substring(2, line.indexOf(" | ")))
			.toList();
		assertThat(limits).containsExactlyInAnyOrderElementsOf(TESTS.keySet());
		TESTS.forEach((limit, test) -> {
			int dot = test.indexOf('.');
			assertThat(source(test.substring(0, dot))).as(limit).contains("void " + test.substring(dot + 1) + "(");
		});
	}

	private static String source(String test) {
		try (Stream<Path> all = SourceTree.libraryFolders("src/test/java").stream().flatMap(SourceTree::files)) {
			Path found = all.filter((file) -> file.endsWith(test + ".java")).findFirst().orElseThrow();
			return Files.readString(found);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}

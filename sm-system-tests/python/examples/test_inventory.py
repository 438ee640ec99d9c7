"""The blocks and the linked example files that no entry runs.

A new block fails the check until it has an entry, a reason, or another runner: a test, or a script that .ci/nightly calls.
"""
import unittest
from pathlib import Path

from examples import all_tests
from harness import App, source
from pages import BLOCKS, block, check_blocks, check_runners

BLOCKS_RUN_ELSEWHERE = {
    block("messages", "class Stock {"): "StockTests#anOrderTakesFromStock",
    block("testing", "class StockTests"): "StockTests#anOrderTakesFromStock",
    block("values", "new StoredJson()"): "StoredJsonTests#accountsOfTheFirstReleaseAreStillRead",
    block("switching", "-@ApplicationModuleListener"): "StockTests#anOrderTakesFromStock",
    block("switching", "+@Transactional(timeout"): "SwitchedListenerTests#leavesTheSameRows",
    block("switching", '"confirmations"'): "SwitchedListenerTests#leavesTheSameRows",
    block("switching", "void sendWelcome"): "StockTests#aMailIsSentForItsTenant",
    block("calls", "class TenantAccessor"): "StockTests#aMailIsSentForItsTenant",
    block("switching", "void finishOldEvents"): "StockTests#anOldEventCountsOnce",
    block("messages", "record DeadLetter"): "ReceiptsTests#aDeadLetterFreesItsKeyAndIsSentOnceItsCauseIsGone",
    source("Orders"): "OrdersTests#anUnpaidOrderExpiresThoughItsOwnerHasCrashed",
    block("testing", "class OrdersTests"): "OrdersTests#anUnpaidOrderExpiresThoughItsOwnerHasCrashed",
    block("state", "class Accounts {"): "AccountsTests#onlyAcceptedBookingsReachTheJournal",
    block("rows", "for update"): "HotRowTests#theOldAndTheNewMethodShareAnAccount",
    block("rows", "class Credits {"): "HotRowTests#theOldAndTheNewMethodShareAnAccount",
    block("README", "class Credits {"): "HotRowTests#theOldAndTheNewMethodShareAnAccount",
    block("rows", "inboxes.batched"): "HotRowTests#aRetriedChargeHasOneLineInTheJournal",
    block("rows", "chargeUnlessStored"): "HotRowTests#anIdOfTheOldMethodIsNotChargedAgain",
    source("Reservations"): "HotRowTests#aReservationIsCapturedOrGivenBack",
    block("state", "class Customers {"): "HotRowTests#anErasedCustomerGetsNoFurtherRow",
    block("live-objects", "class Games {"): "GamesTests#theScoreOutlastsItsGame",
    block("backplane", "caches.names"): "BackplaneGuideTests#cachesAreInStepAndKeepTheirMeters",
    block("backplane", "void reprice"): "BackplaneGuideTests#aNewPriceReachesTheOtherInstance",
    block("backplane", "class FeatureFlags"): "BackplaneGuideTests#aCopyFollowsAChangeOnAnotherInstance",
    source("News"): "BackplaneGuideTests#anEventReachesAnotherInstancesClientAndAGapEndsItsStream",
    block("devices", "class ChargerSockets"): "ChargersTests#aChargerAnswersThroughAnotherInstance",
    block("devices", "UUID.randomUUID"): "ChargersTests#aChargerAnswersThroughAnotherInstance",
    source("ChargingLimits"): "ChargersTests#aLimitWaitsForAnAbsentCharger",
    block("coordination-stores", "key_prefix"): "ConsulCoordinationTests#ownsShardsWithTheDocumentedPolicy",
    block("load-balancing", "service_prefix"): "ConsulCoordinationTests#registersTheApplicationWithWhatSmKnowsOfIt",
    block("production", "-Paot"): "aot/run.sh",
    block("production", "-XX:SharedArchiveFile"): "aot/run.sh",
    block("production", "-XX:AOTCache"): "aot/run.sh",
}

BLOCKS_NOT_RUN = {
    block("README", "./mvnw verify"): ".ci/run runs the same build, with more tests",
    block("sample-app/README", "./mvnw"): ".ci/nightly begins with the same build",
    block("ownership", "releases the shard"): "a diagram",
    source("compose.yaml"): "needs Docker. DockerComposeTests reads its names, images and labels, but starts no image",
    block("performance", "bench()"): ".ci/nightly begins with the same build, and the benchmarks need a quiet machine",
    block("database", "create_distributed_table"): "needs Citus, which has to be built from source. The ledger can run it, with ledger.setup",
}


def contents(part):
    if isinstance(part, App):
        return part.files + part.blocks
    return part.rglob("*") if isinstance(part, Path) and part.is_dir() else [part]


class InventoryTests(unittest.TestCase):

    def test_each_block_is_run_or_listed(self):
        parts = [part for test in all_tests() if hasattr(test, "entry") for part in test.entry.parts]
        listed = {*BLOCKS_RUN_ELSEWHERE, *BLOCKS_NOT_RUN}
        check_blocks({each for part in parts for each in contents(part)}, listed)
        print(f"{len({*BLOCKS} - listed)} blocks have an entry, {len(BLOCKS_RUN_ELSEWHERE)} examples run elsewhere, "
              f"{len(BLOCKS_NOT_RUN)} do not run", flush=True)

    def test_the_other_runners_exist(self):
        check_runners(BLOCKS_RUN_ELSEWHERE.values())

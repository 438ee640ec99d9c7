package dev.sm.internal.coordination.raft;

import java.nio.file.Path;
import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.testkit.CoordinationStoreContractTests;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract on a group of one member.
 */
@Timeout(120)
@Tag("full")
class OneRaftMemberContractTests extends CoordinationStoreContractTests {

	@TempDir
	static Path folder;

	private static RaftMembers members;

	private static RaftCoordinationStore closed;

	@BeforeAll
	static void startMembers() {
		closed = new RaftMembers(folder.resolve("closed"), 1).start(0);
		closed.close();
		members = new RaftMembers(folder, 1).startAll().await();
	}

	@AfterAll
	static void stopMembers() {
		members.close();
	}

	/** Long enough for a session to outlast a pause of the machine. */
	@Override
	protected Duration ttl() {
		return Duration.ofSeconds(3);
	}

	@Override
	protected CoordinationStore open() {
		return new MemberClient(members.get(0), closed);
	}

}

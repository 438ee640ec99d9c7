package dev.sm.internal.coordination.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.coordination.CoordinationStore;
import dev.sm.testkit.CoordinationStoreContractTests;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract on a group of three members, in which each client is another member.
 */
@Tag("full")
@Timeout(120)
class ThreeRaftMembersContractTests extends CoordinationStoreContractTests {

	private static final AtomicInteger next = new AtomicInteger();

	@TempDir
	static Path folder;

	private static RaftMembers members;

	private static RaftCoordinationStore closed;

	@BeforeAll
	static void startMembers() {
		closed = new RaftMembers(folder.resolve("closed"), 1).start(0);
		closed.close();
		members = new RaftMembers(folder, 3).startAll().await();
	}

	@AfterAll
	static void stopMembers() {
		members.close();
	}

	/** An election, or a slow disk, may take a second. */
	@Override
	protected Duration ttl() {
		return Duration.ofSeconds(3);
	}

	@Override
	protected CoordinationStore open() {
		return new MemberClient(members.get(next.getAndIncrement() % 3), closed);
	}

}

package dev.sm.internal.backplane.connection;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;

import dev.sm.backplane.ClientConnection;
import dev.sm.internal.backplane.connection.Result.Status;
import dev.sm.internal.peer.Instance;
import dev.sm.internal.peer.Instances;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The {@link Router} and the connections of one instance, without threads. A command
 * stays queued until the test lets the writers run. The test also plays another instance.
 */
class CommandDeliveryTests {

	private static final String DEVICE = "device";

	private static final Duration TIMEOUT = Duration.ofMillis(500);

	private static final String LARGE = "x".repeat(ClientCommand.MAX_TEXT_LENGTH);

	private static final int LARGE_COMMANDS_THAT_FIT = 3;

	private final Queue<Runnable> writers = new ArrayDeque<>();

	private final List<String> announced = new ArrayList<>();

	private final List<String> written = new ArrayList<>();

	private final LocalConnections local = new LocalConnections(new Object(), () -> this.now, this.writers::add,
			this.announced::add);

	private final Links links = new Links();

	private final Router router = new Router(this.local, this.links, () -> this.now);

	private long now;

	private long lastSequence;

	@BeforeEach
	void startAlone() {
		list(Map.of());
	}

	@Test
	void aCommandIsWrittenOnceAndOnlyToTheNewestConnection() {
		open("old");
		open("new");
		List<Status> outcome = send("reboot");
		write();
		assertThat(this.written).containsExactly("reboot to new");
		assertThat(outcome).containsExactly(Status.SUCCESS);
	}

	@Test
	void aConnectionHasOneWriterAtATime() {
		open("socket");
		send("first");
		send("second");
		assertThat(this.writers).hasSize(1);
		write();
		send("third");
		write();
		assertThat(this.written).containsExactly("first to socket", "second to socket", "third to socket");
	}

	@Test
	void aClosedConnectionIsAnnouncedAndLaterCommandsAreRejected() {
		ClientConnection connection = open("socket");
		assertThat(this.local.keys()).containsExactly(DEVICE);
		assertThat(this.local.count()).isOne();
		connection.close();
		assertThat(this.local.count()).isZero();
		assertThat(this.announced).containsExactly(DEVICE, DEVICE);
		assertThat(send("reboot")).containsExactly(Status.REFUSED);
	}

	@Test
	void closingAConnectionMovesOnlyUnwrittenCommandsToTheNextConnection() {
		ClientConnection old = open("old");
		List<Status> unanswered = ask("status");
		write();
		send("reboot");
		open("new");
		old.close();
		write();
		assertThat(this.written).containsExactly("status to old", "reboot to new");
		assertThat(unanswered).containsExactly(Status.UNKNOWN);
	}

	@Test
	void anOvertakenCommandIsNotWritten() {
		ClientConnection old = open("old");
		List<Status> overtaken = send("first");
		open("new");
		send("second");
		old.close();
		write();
		assertThat(overtaken).containsExactly(Status.REFUSED);
		assertThat(this.written).containsExactly("second to new");
	}

	@Test
	void aCommandForAReplacedConnectionIsReportedAsMisdirectedAndNotWritten() {
		open("old");
		Attempt attempt = attemptOfAnotherInstance("reboot");
		open("new");
		assertThat(submit(attempt)).containsExactly(Status.MISDIRECTED);
		assertThat(this.writers).isEmpty();
	}

	@Test
	void onTimeoutAWrittenCommandHasAnUnknownOutcomeAndAQueuedOneIsNeverWritten() {
		open("socket");
		List<Status> unanswered = ask("status");
		write();
		List<Status> queued = send("reboot");
		this.local.expire(TIMEOUT.toNanos(), "its time is up");
		write();
		assertThat(unanswered).containsExactly(Status.UNKNOWN);
		assertThat(queued).containsExactly(Status.REFUSED);
		assertThat(this.written).containsExactly("status to socket");
	}

	@Test
	void aCommandIsNotWrittenIfItsDeadlinePassesBeforeTheWriterRuns() {
		open("socket");
		List<Status> outcome = send("reboot");
		this.now += TIMEOUT.toNanos();
		write();
		assertThat(outcome).containsExactly(Status.REFUSED);
		assertThat(this.written).isEmpty();
	}

	@Test
	void aFailedWriteHasAnUnknownOutcome() {
		this.local.open(DEVICE, (command) -> {
			throw new IOException("Broken pipe");
		});
		List<Status> outcome = send("reboot");
		write();
		assertThat(outcome).containsExactly(Status.UNKNOWN);
	}

	@Test
	void anAnswerIsIgnoredUntilItsCommandIsWritten() {
		ClientConnection connection = open("socket");
		List<Status> outcome = ask("status");
		connection.answer("status", "guessed");
		write();
		assertThat(this.router.isIdle()).isFalse();
		connection.answer("status", LARGE);
		assertThat(outcome).containsExactly(Status.SUCCESS);
		assertThat(this.router.isIdle()).isTrue();
	}

	@Test
	void anOversizedAnswerLeavesTheOutcomeUnknown() {
		ClientConnection connection = open("socket");
		List<Status> outcome = ask("status");
		write();
		connection.answer("status", LARGE + "x");
		assertThat(outcome).containsExactly(Status.UNKNOWN);
	}

	@Test
	void aCommandIsRejectedAndNotWrittenWhileItsIdIsInUse() {
		open("socket");
		ask("status");
		assertThat(ask("status")).containsExactly(Status.REFUSED);
		write();
		assertThat(this.written).hasSize(1);
		this.now += TIMEOUT.toNanos();
		ask("status");
		write();
		assertThat(this.written).hasSize(2);
	}

	@Test
	void aCommandIsRejectedAndNotWrittenIfTheConnectionBacklogIsFull() {
		open("socket");
		fillTheBacklog();
		assertThat(submit(attemptOfAnotherInstance(LARGE))).containsExactly(Status.REFUSED);
		write();
		assertThat(this.written.size()).isEqualTo(LARGE_COMMANDS_THAT_FIT);
		assertThat(send(LARGE)).isEmpty();
	}

	@Test
	void aCommandIsRejectedAndNotSentIfTheBacklogOfItsKeyIsFull() {
		Link other = otherInstanceWithTheDevice();
		fillTheBacklog();
		assertThat(send(LARGE)).containsExactly(Status.REFUSED);
		assertThat(takeQueued(other).size()).isEqualTo(LARGE_COMMANDS_THAT_FIT);
	}

	@Test
	void aMisdirectedCommandIsResentOnlyOnceIfItsResultArrivesTwice() {
		Link other = otherInstanceWithTheDevice();
		send("reboot");
		Result misdirected = takeQueued(other).get(0).result(Status.MISDIRECTED, "");
		this.router.onResult(misdirected);
		assertThat(takeQueued(other)).hasSize(1);
		this.router.onResult(misdirected);
		assertThat(takeQueued(other)).isEmpty();
	}

	@Test
	void aMisdirectedCommandIsNotResentAfterItsDeadline() {
		Link other = otherInstanceWithTheDevice();
		List<Status> outcome = send("reboot");
		this.now += TIMEOUT.toNanos();
		this.router.onResult(takeQueued(other).get(0).result(Status.MISDIRECTED, ""));
		assertThat(outcome).containsExactly(Status.REFUSED);
		assertThat(takeQueued(other)).isEmpty();
	}

	@Test
	void onTimeoutASentCommandHasAnUnknownOutcomeAndAnUnsentOneIsNeverSent() {
		Link other = otherInstanceWithTheDevice();
		List<Status> sent = send("first");
		takeQueued(other);
		List<Status> unsent = send("second");
		this.router.expire(TIMEOUT.toNanos() - 1, "its time is up");
		assertThat(sent).isEmpty();
		this.router.expire(TIMEOUT.toNanos(), "its time is up");
		assertThat(sent).containsExactly(Status.UNKNOWN);
		assertThat(unsent).containsExactly(Status.REFUSED);
		assertThat(takeQueued(other)).isEmpty();
	}

	@Test
	void onlyUnsentCommandsAreReroutedWhenTheirTargetInstanceLeaves() {
		Link other = otherInstanceWithTheDevice();
		List<Status> sent = send("first");
		takeQueued(other);
		List<Status> unsent = send("second");
		open("here");
		list(Map.of());
		write();
		assertThat(sent).containsExactly(Status.UNKNOWN);
		assertThat(unsent).containsExactly(Status.SUCCESS);
		assertThat(this.written).containsExactly("second to here");
	}

	@Test
	void aCommandForAnUnknownDeviceWaitsUntilOtherInstancesReportTheirConnections() {
		Link other = otherInstance();
		send("reboot");
		answerSync(other, new Location(1, this.now));
		assertThat(takeQueued(other)).hasSize(1);
	}

	@Test
	void aCommandThatTimedOutWaitingForItsDeviceToBeFoundIsNotSentLater() {
		Link other = otherInstance();
		List<Status> outcome = send("reboot");
		this.router.expire(TIMEOUT.toNanos(), "its time is up");
		assertThat(outcome).containsExactly(Status.REFUSED);
		answerSync(other, new Location(1, this.now));
		assertThat(takeQueued(other)).isEmpty();
	}

	@Test
	void aCommandIsRejectedAsSoonAsAllInstancesReportThatItsDeviceIsNotConnected() {
		Link other = otherInstance();
		List<Status> outcome = send("reboot");
		answerSync(other, Location.NONE);
		assertThat(outcome).containsExactly(Status.REFUSED);
	}

	@Test
	void aCommandStillExpiresAfterAnotherCommandOnItsConnectionHasFinished() {
		open("socket");
		List<Status> unanswered = ask("status");
		send("reboot");
		write();
		this.local.expire(TIMEOUT.toNanos(), "its time is up");
		assertThat(unanswered).containsExactly(Status.UNKNOWN);
	}

	private ClientConnection open(String name) {
		return this.local.open(DEVICE, (command) -> this.written.add(command.text() + " to " + name));
	}

	private void write() {
		while (!this.writers.isEmpty()) {
			this.writers.remove().run();
		}
	}

	private List<Status> send(String text) {
		return give(command(null, text));
	}

	private List<Status> ask(String id) {
		return give(command(id, id));
	}

	/** Returns a list that gets each outcome which the caller is told. */
	private List<Status> give(ClientCommand command) {
		List<Status> outcomes = new ArrayList<>();
		this.router.add(command, (status, text) -> outcomes.add(status));
		return outcomes;
	}

	private ClientCommand command(String id, String text) {
		return new ClientCommand(DEVICE, id, text, "", this.now + TIMEOUT.toNanos());
	}

	private void fillTheBacklog() {
		for (int i = 0; i < LARGE_COMMANDS_THAT_FIT; i++) {
			assertThat(send(LARGE)).isEmpty();
		}
	}

	private Attempt attemptOfAnotherInstance(String text) {
		return new Attempt(1, this.local.locate(DEVICE).connection(), command(null, text));
	}

	private List<Status> submit(Attempt attempt) {
		List<Status> outcomes = new ArrayList<>();
		this.local.submit(attempt, (result) -> outcomes.add(result.status()));
		return outcomes;
	}

	private Link otherInstance() {
		list(Map.of("other", new Instance("other", "other", Set.of(Envelope.TARGET), () -> null)));
		Link other = this.links.get("other");
		answerSync(other, Location.NONE);
		return other;
	}

	private Link otherInstanceWithTheDevice() {
		Link other = otherInstance();
		answerSync(other, new Location(1, this.now));
		return other;
	}

	private void answerSync(Link other, Location device) {
		other.receive(new Envelope("other", ++this.lastSequence, false, 0, this.links.lastSync(),
				Map.of(DEVICE, device), List.of(), List.of()));
		this.router.resolveAll(this.now);
	}

	/** Empties the queue of a link, as its sending thread would. */
	private static List<Attempt> takeQueued(Link link) {
		return link.withdraw(Long.MAX_VALUE);
	}

	private void list(Map<String, Instance> others) {
		Function<Instance, Link> withoutThread = (other) -> new Link(other, this.local, (link) -> {
		});
		this.links.update(new Instances("self", "session", others), withoutThread, this.now)
			.forEach(this.router::onGone);
	}

}

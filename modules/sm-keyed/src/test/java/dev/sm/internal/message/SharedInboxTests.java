package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.sm.message.Delivery;
import dev.sm.message.InboxListener;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Methods with the same inbox, and releases that change them while events wait. */
class SharedInboxTests extends InboxTestSupport {

	private final List<Object> handled = new ArrayList<>();

	@Test
	void retryIsNotOvertakenByAnEventOfAnotherMethod() {
		ApplicationEventPublisher events = deploy("paidAtSecondAttempt", "cancelled");
		events.publishEvent(new Paid(7));
		events.publishEvent(new Cancelled(7));
		assertHandled(new Paid(7), new Cancelled(7));
	}

	@Test
	void waitingEventReachesItsMethodAfterASecondWasAdded() {
		deploy("paid").publishEvent(new Paid(7));
		deploy("cancelled", "paid");
		assertHandled(new Paid(7));
	}

	@Test
	void eventWaitsAsAFailureAtAnInstanceThatHasOnlyTheOtherMethod() {
		deploy("paid", "cancelled").publishEvent(new Cancelled(7));
		deploy("paid");
		assertFails("takes the event Cancelled");
		deploy("paid", "cancelled");
		assertHandled(new Cancelled(7));
	}

	@ParameterizedTest
	@CsvSource({ "true, cancelled", "false, paid cancelled" })
	void eventThatWaitsForItsMethodUsesUpNoAttempts(boolean typed, String methods) {
		if (typed) {
			deploy("paid", "cancelled").publishEvent(new Paid(7));
		}
		else {
			this.instance.inboxes.atLeastOnce(INBOX, Paid.class, Delivery::key).send("7", new Paid(7));
		}
		deploy(methods.split(" "));
		this.instance.runFor(Duration.ofMinutes(2));
		deploy("paidOrGivenUp");
		this.instance.runFor(Duration.ofMinutes(1));
		assertThat(this.handled).containsExactly(new Paid(7));
	}

	@Test
	void onlyMethodAndItsEventClassCanBeRenamed() {
		deploy("cancelled").publishEvent(new Cancelled(7));
		deploy("settled");
		assertHandled(new Settled(7));
	}

	@Test
	void renamedClassKeepsItsStoredNameInASharedInbox() {
		deploy("paid", "cancelled").publishEvent(new Paid(7));
		deploy("cancelled", "settled");
		assertHandled(new Settled(7));
	}

	@Test
	void messageWithoutATypeGoesOnlyToAnOnlyMethod() {
		this.instance.inboxes.atLeastOnce(INBOX, Paid.class, Delivery::key).send("7", new Paid(7));
		deploy("paid", "cancelled");
		assertFails("has no type");
		deploy("paid");
		assertHandled(new Paid(7));
	}

	@ParameterizedTest
	@CsvSource({ "paidAtSecondAttempt, one event would be for both", "settled, both stored as 'Paid'",
			"cancelledInTransaction, differs in 'transactional'" })
	void methodThatDoesNotFitTheFirstFailsTheStart(String second, String error) {
		assertThatIllegalStateException().isThrownBy(() -> deploy("paid", second)).withMessageContaining(error);
	}

	/** Restarts the instance with some of the methods of {@link Orders}. */
	private ApplicationEventPublisher deploy(String... methods) {
		this.instance.restart();
		List<ApplicationEventPublisher> publishers = Stream.of(methods)
			.map((method) -> this.instance.declareMethod(new Orders(), method))
			.toList();
		return (event) -> publishers.forEach((publisher) -> publisher.publishEvent(event));
	}

	private void assertHandled(Object... events) {
		this.instance.runFor(A_WHILE);
		assertThat(this.handled).containsExactly(events);
	}

	private void assertFails(String error) {
		this.instance.runDueTasks();
		assertThat(this.instance.runtime.status(INBOX).failures())
			.anyMatch((failure) -> failure.error().contains(error));
	}

	record Paid(int order) {
	}

	record Cancelled(int order) {
	}

	@JsonTypeName("Paid")
	record Settled(int order) {
	}

	class Orders {

		@InboxListener(name = INBOX, key = "#event.order", transactional = false)
		void paid(Paid event) {
			SharedInboxTests.this.handled.add(event);
		}

		@InboxListener(name = INBOX, key = "#event.order", transactional = false)
		void paidAtSecondAttempt(Paid event, Delivery<Paid> delivery) {
			Assert.state(delivery.attempt() > 1, "busy");
			paid(event);
		}

		@InboxListener(name = INBOX, key = "#event.order", transactional = false)
		void paidOrGivenUp(Paid event, Delivery<Paid> delivery) {
			if (delivery.attempt() <= 5) {
				paid(event);
			}
		}

		@InboxListener(name = INBOX, key = "#event.order", transactional = false)
		void cancelled(Cancelled event) {
			SharedInboxTests.this.handled.add(event);
		}

		@InboxListener(name = INBOX, key = "#event.order", transactional = false)
		void settled(Settled event) {
			SharedInboxTests.this.handled.add(event);
		}

		@InboxListener(name = INBOX)
		@Transactional
		void cancelledInTransaction(Cancelled event) {
		}

	}

}

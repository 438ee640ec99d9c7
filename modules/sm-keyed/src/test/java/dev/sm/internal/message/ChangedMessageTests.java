package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** Messages and timers whose class differs between their sender and their owner. */
class ChangedMessageTests extends InboxTestSupport {

	private final List<Delivery<?>> handled = new ArrayList<>();

	private <M> Inbox<M> deploy(Class<M> type) {
		this.instance.restart();
		return this.instance.inboxes.transactional(INBOX, type, this.handled::add);
	}

	@Test
	void contentThatTheOwnerLacksWaitsWithoutUsingUpTheListenersAttempts() {
		Inbox<Added> added = deploy(Added.class);
		added.send(KEY, new Added(100, 30));
		added.schedule("timer", new Added(200, 30), Instant.EPOCH);
		added.send(OTHER_KEY, new Added(300, 0));
		Inbox<First> first = deploy(First.class);
		this.instance.runFor(Duration.ofMinutes(2));
		assertThat(this.handled).<Object>extracting(Delivery::message).containsExactly(new First(300));
		assertThat(first.status(KEY).lastError()).contains("'discount'");
		assertThat(first.status(KEY).nextAttempt()).isAfter(this.instance.now().plusSeconds(1));
		this.handled.clear();
		deploy(Added.class);
		this.instance.runFor(Duration.ofMinutes(1));
		assertThat(this.handled).<Object>extracting(Delivery::message)
			.containsExactlyInAnyOrder(new Added(100, 30), new Added(200, 30));
		assertThat(this.handled).allMatch((delivery) -> delivery.attempt() == 2);
	}

	@Test
	void aMessageThatWouldLoseAFieldIsNotSent() {
		record Login(@JsonIgnore String password) {
		}
		assertThatIllegalArgumentException().isThrownBy(() -> deploy(Login.class).send(KEY, new Login("secret")))
			.withMessageContaining("value.password");
		assertThat(stored()).isEmpty();
	}

	record First(long price) {
	}

	record Added(long price, long discount) {
	}

}

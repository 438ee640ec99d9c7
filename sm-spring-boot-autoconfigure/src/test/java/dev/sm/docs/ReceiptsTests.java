package dev.sm.docs;

import java.time.Duration;

import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.reset;
import static org.mockito.Mockito.verify;

@SmTest(value = { Receipts.class, ReceiptsTests.Shop.class }, participants = 2)
@SpringBootTest(classes = OrdersTests.Database.class)
@Tag("full")
class ReceiptsTests {

	@MockitoBean
	Orders.Mailer mailer;

	@Test
	void aDeadLetterFreesItsKeyAndIsSentOnceItsCauseIsGone(SimulatedCluster cluster) {
		cluster.allowFailures();
		doThrow(new IllegalStateException("refused")).when(this.mailer).send("ada", "first");
		ApplicationEventPublisher events = cluster.ownerOfKey("ada").bean(Shop.class).events();
		events.publishEvent(new Receipts.Receipt("ada", "first"));
		events.publishEvent(new Receipts.Receipt("ada", "second"));
		cluster.advance(Duration.ofSeconds(20));
		verify(this.mailer, never()).send("ada", "second");
		cluster.advance(Duration.ofSeconds(20));
		verify(this.mailer).send("ada", "second");

		reset(this.mailer);
		cluster.advance(Duration.ofMinutes(5));
		verify(this.mailer).send("ada", "first");
	}

	record Shop(ApplicationEventPublisher events) {
	}

}

package dev.sm.internal.concurrent;

import java.time.Duration;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

class ThrottledLoggerTests {

	private final Logger logger = (Logger) LoggerFactory.getLogger(ThrottledLoggerTests.class);

	private final ListAppender<ILoggingEvent> events = new ListAppender<>();

	@BeforeEach
	void listen() {
		this.events.start();
		this.logger.setLevel(Level.DEBUG);
		this.logger.setAdditive(false);
		this.logger.addAppender(this.events);
	}

	@Test
	void onlyTheFirstFailureOfAKindIsAnError() {
		ThrottledLogger throttled = new ThrottledLogger(this.logger);
		throttled.failed("A task", new IllegalStateException("one"));
		throttled.failed("A task", new IllegalStateException("two"));
		throttled.failed("A task", new IllegalArgumentException());
		assertThat(this.events.list).extracting(ILoggingEvent::getLevel)
			.containsExactly(Level.ERROR, Level.DEBUG, Level.ERROR);
	}

	@Test
	void kindPassesAgainAfterTheInterval() {
		ThrottledLogger throttled = new ThrottledLogger(this.logger, Duration.ZERO);
		throttled.failed("A task", new IllegalStateException());
		throttled.failed("A task", new IllegalStateException());
		assertThat(this.events.list).extracting(ILoggingEvent::getLevel).containsExactly(Level.ERROR, Level.ERROR);
	}

}

package dev.sm.internal.operations.event;

import java.util.Locale;

import dev.sm.event.OperatorAction;
import dev.sm.event.OperatorLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.context.ApplicationEventPublisher;

/**
 * Log of operators' actions that also publishes them as application events. Thread-safe.
 */
public final class PublishedOperatorLog implements OperatorLog {

	private static final Logger logger = LoggerFactory.getLogger(OperatorLog.class);

	private final ApplicationEventPublisher publisher;

	public PublishedOperatorLog(ApplicationEventPublisher publisher) {
		this.publisher = publisher;
	}

	@Override
	public void record(OperatorAction action) {
		Level level = (action.outcome() == OperatorAction.Outcome.DONE) ? Level.INFO : Level.WARN;
		String reason = action.reason().isEmpty() ? "" : ": " + action.reason();
		logger.atLevel(level)
			.log("Request of operator '{}' through '{}': {} {}: {}{}", action.who(),
					action.where().name().toLowerCase(Locale.ROOT), action.action(), action.details(), action.outcome(),
					reason);
		this.publisher.publishEvent(action);
	}

}

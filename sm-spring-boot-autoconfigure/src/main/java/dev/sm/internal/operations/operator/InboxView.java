package dev.sm.internal.operations.operator;

import java.util.List;
import java.util.function.UnaryOperator;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.internal.message.InboxStatus;

/** An {@link InboxStatus} for JSON. The inbox has the name that requests use for it. */
@JsonInclude(JsonInclude.Include.ALWAYS)
record InboxView(String inbox, boolean transactional, long due, long failing, long oldestAgeMillis, long laterTimers,
		List<InboxStatus.Failure> failures) {

	static InboxView of(InboxStatus status, UnaryOperator<String> shownError) {
		InboxStatus.Backlog backlog = status.backlog();
		return new InboxView(status.name(), status.transactional(), backlog.due(), backlog.failing(),
				backlog.oldest().toMillis(), status.laterTimers(),
				status.failures().stream().map((one) -> one.withError(shownError.apply(one.error()))).toList());
	}

}

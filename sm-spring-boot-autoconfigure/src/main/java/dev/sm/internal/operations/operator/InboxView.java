package dev.sm.internal.operations.operator;

import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.internal.message.InboxStatus;
import org.jspecify.annotations.Nullable;

/** An {@link InboxStatus} for JSON. The inbox has the name that requests use for it. */
@JsonInclude(JsonInclude.Include.ALWAYS)
record InboxView(String inbox, boolean transactional, long due, long failing, long oldestAgeMillis, long laterTimers,
		List<InboxStatus.Failure> failures, List<InboxStatus.ErrorGroup> errors, int version,
		InboxStatus.@Nullable Overdue overdue) {

	static InboxView of(InboxStatus status, boolean seesData) {
		InboxStatus.Backlog backlog = status.backlog();
		InboxStatus.Overdue overdue = status.overdue();
		return new InboxView(status.name(), status.transactional(), backlog.due(), backlog.failing(),
				backlog.oldest().toMillis(), status.laterTimers(),
				status.failures().stream().map((one) -> seesData ? one : one.withoutData()).toList(),
				status.errors().stream().map((one) -> seesData ? one : one.withoutData()).toList(), status.version(),
				(seesData || overdue == null) ? overdue : new InboxStatus.Overdue(null, overdue.ageMillis()));
	}

}

package dev.sm.internal.operations.operator;

import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.internal.message.table.InboxStatus;
import dev.sm.internal.message.table.InboxWorkers;
import org.jspecify.annotations.Nullable;

/** An {@link InboxStatus} for JSON. The inbox has the name that requests use for it. */
@JsonInclude(JsonInclude.Include.ALWAYS)
record InboxView(String inbox, boolean transactional, long due, long failing, long oldestAgeMillis, long laterTimers,
		List<InboxStatus.Failure> failures, List<InboxStatus.ErrorGroup> errors, int version,
		InboxStatus.@Nullable Overdue overdue, InboxWorkers workers) {

	static InboxView of(InboxStatus status, boolean seesData) {
		InboxStatus.Backlog backlog = status.backlog();
		InboxStatus.Overdue overdue = status.overdue();
		List<InboxStatus.Failure> failures = status.failures();
		List<InboxStatus.ErrorGroup> errors = status.errors();
		if (!seesData) {
			failures = failures.stream().map(InboxStatus.Failure::withoutData).toList();
			errors = errors.stream().map(InboxStatus.ErrorGroup::withoutData).toList();
			if (overdue != null) {
				overdue = new InboxStatus.Overdue(null, overdue.ageMillis());
			}
		}
		return new InboxView(status.name(), status.transactional(), backlog.due(), backlog.failing(),
				backlog.oldest().toMillis(), status.laterTimers(), failures, errors, status.version(), overdue,
				status.workers());
	}

}

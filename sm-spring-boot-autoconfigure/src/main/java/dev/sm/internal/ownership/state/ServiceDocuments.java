package dev.sm.internal.ownership.state;

import java.util.Map;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.Versioned;
import org.jspecify.annotations.Nullable;

/**
 * View of the last known documents of a service's participants.
 */
public interface ServiceDocuments {

	Map<String, Versioned<Registration>> registrations();

	Map<String, Versioned<StatusDocument>> statuses();

	Map<String, Versioned<AssignmentDocument>> assignments();

	/** The session that is registered for a participant, or {@code null}. */
	default @Nullable String sessionId(String participant) {
		Versioned<Registration> registration = registrations().get(participant);
		return (registration != null) ? registration.value().sessionId() : null;
	}

	/**
	 * The entry of a shard in a participant's document.
	 * @return the entry, or {@code null}
	 */
	default AssignmentDocument.@Nullable Item item(String participant, String shard) {
		Versioned<AssignmentDocument> document = assignments().get(participant);
		return (document != null) ? document.value().entries().get(shard) : null;
	}

}

package dev.sm.internal.operations.endpoint;

import java.time.Instant;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import dev.sm.internal.coordination.session.MembershipStatus;
import org.jspecify.annotations.Nullable;

/**
 * Additional data for the shards endpoint that the managers do not have.
 *
 * @param session returns the state of this instance's session
 * @param since returns when a shard of a service got its owner, if known
 * @param shardFor returns the shard of a service that a key belongs to
 */
public record Knowledge(Supplier<MembershipStatus> session, BiFunction<String, String, @Nullable Instant> since,
		BiFunction<String, String, String> shardFor) {

	/** No additional data. */
	static final Knowledge NONE = new Knowledge(() -> new MembershipStatus(true, null, null), (service, shard) -> null,
			(service, key) -> {
				throw new IllegalArgumentException("'key' cannot be looked up here");
			});

	/** Why the known state may be outdated, or {@code null}. */
	@Nullable String outdated() {
		MembershipStatus status = this.session.get();
		if (status.valid()) {
			return null;
		}
		String silence = (status.silence() != null)
				? "the coordination store last responded " + status.silence().toSeconds() + " s ago"
				: "the coordination store has not responded yet";
		return "this instance has no session: " + silence
				+ ((status.lastError() != null) ? ": " + status.lastError() : "");
	}

}

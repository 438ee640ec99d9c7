package dev.sm.internal.job.machine;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.UUID;

import dev.sm.coordination.Entry;

/**
 * A user's command to run, pause or resume a job. Each is one key in the coordination
 * store. If one command targets a shard and another all shards, the later one applies.
 *
 * @param issued when the user gave it, by the clock of the instance that received it
 * @param revision the store revision at which it was written; 0 before it is stored
 */
public record JobCommand(Kind kind, JobKey target, Instant issued, long revision) {

	/**
	 * Returns the command's key in the store. A pause and a resume for the same target
	 * share one key, so that the later overwrites the earlier.
	 */
	public String key(String root) {
		String name = (this.kind == Kind.RUN) + " " + encodeTarget();
		return root + "/commands/" + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
	}

	public String encode() {
		return this.kind + " " + encodeTarget() + " " + Fields.encodeTime(this.issued);
	}

	private String encodeTarget() {
		return Fields.encodeText(this.target.job()) + " " + Fields.encodeText(this.target.shard());
	}

	/**
	 * Parses a command from its entry in the store.
	 * @throws IllegalArgumentException if it is malformed
	 */
	static JobCommand decode(Entry entry) {
		String[] fields = Fields.split(entry.value(), 4);
		return new JobCommand(Kind.valueOf(fields[0]),
				new JobKey(Fields.decodeText(fields[1]), Fields.decodeText(fields[2])), Fields.decodeTime(fields[3]),
				entry.revision());
	}

	public enum Kind {

		RUN, PAUSE, RESUME

	}

}

package dev.sm.internal.job.machine;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

import dev.sm.coordination.Entry;

/**
 * What a user has asked of a job. Each is one key of the store. Between a command for a
 * shard and one for all shards, the later one counts.
 *
 * @param issued the wall time of the instance that took it
 * @param revision the revision of its key; 0 before it is stored
 */
public record Command(Kind kind, JobKey target, long issued, long revision) {

	/** Returns its key. A pause and a resumption replace each other. */
	public String key(String root) {
		String name = (this.kind == Kind.RUN) + " " + encodeTarget();
		return root + "/commands/" + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
	}

	public String encode() {
		return this.kind + " " + encodeTarget() + " " + Fields.ofTime(this.issued);
	}

	private String encodeTarget() {
		return Fields.ofText(this.target.job()) + " " + Fields.ofText(this.target.shard());
	}

	/**
	 * Reads an entry.
	 * @throws IllegalArgumentException if it is malformed
	 */
	static Command decode(Entry entry) {
		String[] fields = Fields.split(entry.value(), 4);
		return new Command(Kind.valueOf(fields[0]), new JobKey(Fields.text(fields[1]), Fields.text(fields[2])),
				Fields.time(fields[3]), entry.revision());
	}

	public enum Kind {

		RUN, PAUSE, RESUME

	}

}

package dev.sm.shard;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * Describes a shard that needs more than an id: what its owner is told, how heavy it is,
 * and which participants may own it. A participant is an instance that can own shards.
 * Return specs from a {@code @ShardIds} method, or pass them to {@code ShardManager}.
 * Immutable.
 *
 * @param id identifies the shard within its service: any text of 1 to 200 characters that
 * is not blank. Ids differ when their characters differ, also in case or spaces
 * @param task any text for the owner, which sm does not interpret, of at most 64 KiB, or
 * {@code null}
 * @param weight how much work it is, compared with the other shards of its service: more
 * than 0, at most 1,000,000; 1 by default
 * @param pin the id of the only participant that may own it, or {@code null} for any
 * @param group shards of different groups are balanced separately; {@code ""} by default
 * @param tags the tags that a participant must have to own it
 */
public record ShardSpec(String id, @Nullable String task, double weight, @Nullable String pin, String group,
		Set<String> tags) {

	/** The maximum size of a task, in bytes of UTF-8. */
	public static final int MAX_TASK_BYTES = 64 * 1024;

	/** The maximum length of an id, as {@link String#length()} counts it. */
	public static final int MAX_ID_LENGTH = 200;

	private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}._\\-:@+=]{1,200}");

	public ShardSpec {
		checkId(id);
		if (task != null && task.getBytes(StandardCharsets.UTF_8).length > MAX_TASK_BYTES) {
			throw new IllegalArgumentException("'task' of shard '" + id + "' must have at most " + MAX_TASK_BYTES
					+ " bytes (had " + task.getBytes(StandardCharsets.UTF_8).length + ")");
		}
		if (!(weight > 0 && weight <= 1_000_000)) {
			throw new IllegalArgumentException(
					"'weight' of shard '" + id + "' must be more than 0 and at most 1000000 (was " + weight + ")");
		}
		if (pin != null) {
			checkName("pin", pin);
		}
		if (!group.isEmpty()) {
			checkName("group", group);
		}
		tags.forEach((tag) -> checkName("tags", tag));
		tags = Collections.unmodifiableSet(new TreeSet<>(tags));
	}

	/**
	 * Creates a spec with all defaults.
	 * @param id the id
	 * @return the spec
	 */
	public static ShardSpec of(String id) {
		return builder(id).build();
	}

	/**
	 * Returns a builder for a spec.
	 * @param id the id
	 * @return a builder with all defaults
	 */
	public static Builder builder(String id) {
		return new Builder(id);
	}

	/**
	 * Returns a builder for a changed copy of this spec.
	 * @return a builder with the values of this spec
	 */
	public Builder toBuilder() {
		return new Builder(this.id).task(this.task).weight(this.weight).pin(this.pin).group(this.group).tags(this.tags);
	}

	private static void checkId(String id) {
		if (id.isBlank() || id.length() > MAX_ID_LENGTH) {
			throw new IllegalArgumentException("'id' of a shard must have 1 to " + MAX_ID_LENGTH
					+ " characters, not only white space (was '" + shortened(id) + "')");
		}
		// Half a pair has no UTF-8, so it would come back from a store as another id.
		if (id.codePoints().anyMatch((ch) -> Character.getType(ch) == Character.SURROGATE)) {
			throw new IllegalArgumentException(
					"'id' of a shard must not contain half of a surrogate pair (was '" + shortened(id) + "')");
		}
	}

	private static void checkName(String what, String value) {
		if (!NAME.matcher(value).matches() || value.equals(".") || value.equals("..")) {
			throw new IllegalArgumentException(
					"'" + what + "' of a shard must be 1 to 200 letters, digits or one of ._-:@+= (was '"
							+ shortened(value) + "')");
		}
	}

	private static String shortened(String value) {
		return (value.length() > 64) ? value.substring(0, 64) + "..." : value;
	}

	/**
	 * Builder for a spec. Not thread-safe.
	 */
	public static final class Builder {

		private final String id;

		private @Nullable String task;

		private double weight = 1;

		private @Nullable String pin;

		private String group = "";

		private Set<String> tags = Set.of();

		private Builder(String id) {
			this.id = id;
		}

		/**
		 * Sets the text that the owner gets from {@link Shard#task()}.
		 * @param task the text, or {@code null}
		 * @return this
		 */
		public Builder task(@Nullable String task) {
			this.task = task;
			return this;
		}

		/**
		 * Sets how much work the shard is, compared with the others of its service.
		 * @param weight more than 0, at most 1,000,000
		 * @return this
		 */
		public Builder weight(double weight) {
			this.weight = weight;
			return this;
		}

		/**
		 * Sets the only participant that may own the shard.
		 * @param participantId its id, or {@code null} for any
		 * @return this
		 */
		public Builder pin(@Nullable String participantId) {
			this.pin = participantId;
			return this;
		}

		/**
		 * Sets the group in which the shard is balanced.
		 * @param group the group
		 * @return this
		 */
		public Builder group(String group) {
			this.group = group;
			return this;
		}

		/**
		 * Sets the tags that a participant must have to own the shard.
		 * @param tags the tags
		 * @return this
		 */
		public Builder tags(Set<String> tags) {
			this.tags = tags;
			return this;
		}

		/**
		 * Sets the tags that a participant must have to own the shard.
		 * @param tags the tags
		 * @return this
		 */
		public Builder tags(String... tags) {
			return tags(new TreeSet<>(Arrays.asList(tags)));
		}

		/**
		 * Builds the spec.
		 * @return the spec
		 * @throws IllegalArgumentException if a value is out of its range
		 */
		public ShardSpec build() {
			return new ShardSpec(this.id, this.task, this.weight, this.pin, this.group, this.tags);
		}

	}

}

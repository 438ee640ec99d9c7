package dev.sm.internal.state;

import java.nio.charset.StandardCharsets;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.internal.schema.Sha256;
import dev.sm.internal.state.table.StateRow;
import org.jspecify.annotations.Nullable;

/**
 * A key's value in one state, as an operator sees it.
 *
 * @param value the JSON, or {@code null} if the key has no value
 * @param version what a repair must name to replace this value; 0 if there is none
 * @param truncated whether only the beginning of the JSON is given
 * @param durable false for a write-behind state
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
public record ValueView(@Nullable String value, long version, boolean truncated, boolean durable) {

	private static final int MAX_BYTES = 64 * 1024;

	/** These are 52 bits, which JavaScript and jq read without rounding. */
	private static final int VERSION_HEX_DIGITS = 13;

	/**
	 * Describes a row. The version is a hash of its value and its time. The row's own
	 * version would not do: a correction by SQL leaves it as it is, and a lock changes
	 * it.
	 */
	static ValueView of(StateRow row, boolean durable) {
		byte[] json = row.json;
		if (json == null) {
			return new ValueView(null, 0, false, durable);
		}
		long version = Long.parseLong(Sha256.of(json), 0, VERSION_HEX_DIGITS, 16) ^ row.writtenAtEpochMillis;
		String shown = new String(json, 0, Math.min(json.length, MAX_BYTES), StandardCharsets.UTF_8);
		return new ValueView(shown, version, json.length > MAX_BYTES, durable);
	}

}

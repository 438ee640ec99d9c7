package dev.sm.internal.coordination.consul;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Parser for Consul's responses, which rejects invalid ones.
 */
final class ConsulJson {

	private static final Logger logger = LoggerFactory.getLogger(ConsulJson.class);

	private static final JsonMapper MAPPER = JsonMapper.builder()
		.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
		.build();

	private ConsulJson() {
	}

	/**
	 * Reads a list of keys.
	 * @return the entries in the natural order of their keys, without foreign ones
	 */
	static List<Entry> entries(ConsulResponse response, String prefix) {
		if (response.isAbsent()) {
			return List.of();
		}
		List<Entry> entries = new ArrayList<>();
		for (ConsulEntry found : read(response, ConsulEntry[].class)) {
			Entry entry = entry(found);
			if (entry != null && Keys.covers(prefix, entry.key())) {
				entries.add(entry);
			}
		}
		// Consul orders by its own spelling of keys
		entries.sort(Comparator.comparing(Entry::key));
		return entries;
	}

	private static @Nullable Entry entry(@Nullable ConsulEntry found) {
		if (found == null || found.key() == null) {
			return null;
		}
		try {
			return found.toEntry();
		}
		catch (IllegalArgumentException ex) {
			logger.debug("Ignoring key '{}' in Consul: sm did not write it", found.key());
			return null;
		}
	}

	static Outcome outcome(ConsulResponse response) {
		return read(response, Outcome.class);
	}

	static String sessionId(ConsulResponse response) {
		String id = read(response, Created.class).id();
		if (id == null || id.isEmpty()) {
			throw new CoordinationException("Consul opened a session without an id: " + response.text());
		}
		return id;
	}

	static byte[] write(Object value) {
		return MAPPER.writeValueAsBytes(value);
	}

	private static <T> T read(ConsulResponse response, Class<T> type) {
		try {
			T value = MAPPER.readValue(response.body(), type);
			if (value != null) {
				return value;
			}
		}
		catch (JacksonException ex) {
			throw new CoordinationException("Consul returned an unreadable response: " + response.text(), ex);
		}
		throw new CoordinationException("Consul returned an empty response");
	}

	/**
	 * Result of a transaction.
	 *
	 * @param results the entries that it read and wrote, if it was applied
	 * @param errors the errors, if it was not
	 */
	record Outcome(@JsonProperty("Results") @Nullable List<@Nullable Result> results,
			@JsonProperty("Errors") @Nullable List<@Nullable Failure> errors) {

		/**
		 * Returns the index of the transaction.
		 * @return the largest index of all returned keys; 0 if there are none
		 */
		long revision() {
			long revision = 0;
			for (Result result : present(this.results)) {
				revision = Math.max(revision, (result.kv() != null) ? result.kv().modifyIndex() : 0);
			}
			return revision;
		}

		List<Failure> failures() {
			return present(this.errors);
		}

		private static <T> List<T> present(@Nullable List<@Nullable T> all) {
			List<T> present = new ArrayList<>();
			for (T one : (all != null) ? all : List.<T>of()) {
				if (one != null) {
					present.add(one);
				}
			}
			return present;
		}

	}

	/** Result of one operation of a transaction. */
	record Result(@JsonProperty("KV") @Nullable ConsulEntry kv) {

	}

	/** Error of one operation of a transaction. */
	record Failure(@JsonProperty("OpIndex") int operation, @JsonProperty("What") @Nullable String reason) {

		boolean mentions(String part) {
			return this.reason != null && this.reason.contains(part);
		}

	}

	/** Response to the creation of a session. */
	private record Created(@JsonProperty("ID") @Nullable String id) {

	}

}

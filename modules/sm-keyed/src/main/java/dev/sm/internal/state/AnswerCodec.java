package dev.sm.internal.state;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.json.ValueCodec;
import dev.sm.json.ValueMapper;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataRetrievalFailureException;
import org.springframework.util.Assert;

/**
 * Converts the answers of one state's {@code invokeOnce} to and from the JSON in their
 * receipts. Unlike a value, an answer may be {@code null}. Thread-safe.
 */
final class AnswerCodec {

	/** A larger answer is refused, because it could fail the write of its whole group. */
	private static final int MAX_ANSWER_BYTES = 64 * 1024;

	private static final byte[] JSON_NULL = "null".getBytes(StandardCharsets.UTF_8);

	private final Map<Class<?>, ValueCodec> codecs = new ConcurrentHashMap<>();

	private final ValueMapper mapper;

	/** Begins the messages of exceptions. */
	private final String subject;

	AnswerCodec(ValueMapper mapper, String state) {
		this.mapper = mapper;
		this.subject = "An answer of state '" + state + "'";
	}

	/**
	 * Returns the JSON of an answer.
	 * @throws IllegalArgumentException if it is too large, or cannot be read back
	 */
	byte[] write(@Nullable Object answer, Class<?> type) {
		byte[] json = (answer != null) ? codecOf(type).copy(answer).json() : JSON_NULL;
		Assert.isTrue(json.length <= MAX_ANSWER_BYTES, () -> this.subject + " must have at most " + MAX_ANSWER_BYTES
				+ " bytes of JSON (was " + json.length + "). Return a smaller answer");
		return json;
	}

	/**
	 * Reads a stored answer.
	 * @throws DataRetrievalFailureException if the JSON does not fit the type
	 */
	@Nullable Object read(byte[] json, Class<?> type) {
		try {
			return Arrays.equals(json, JSON_NULL) ? null : codecOf(type).read(json);
		}
		catch (IllegalArgumentException ex) {
			throw new DataRetrievalFailureException(
					"A request has committed, but its stored answer cannot be read. " + ex.getMessage(), ex);
		}
	}

	private ValueCodec codecOf(Class<?> type) {
		return this.codecs.computeIfAbsent(type, (same) -> ValueCodec.forStoredValues(this.mapper, type, this.subject));
	}

}

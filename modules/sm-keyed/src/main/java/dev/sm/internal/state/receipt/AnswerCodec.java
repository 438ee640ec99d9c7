package dev.sm.internal.state.receipt;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.json.ValueCodec;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataRetrievalFailureException;

/**
 * Converts the answers that one state's {@code invokeOnce} returns to and from the JSON
 * that is stored in their receipts. Unlike the value of a state, an answer may be
 * {@code null}. Thread-safe.
 */
public final class AnswerCodec {

	/**
	 * The maximum size of an answer's JSON. A larger answer is rejected, because it could
	 * make the write fail for all updates in its group commit.
	 */
	private static final int MAX_ANSWER_BYTES = 64 * 1024;

	private static final byte[] JSON_NULL = "null".getBytes(StandardCharsets.UTF_8);

	/** The types whose empty value is written as {@code null}. */
	private static final Set<Class<?>> OPTIONALS = Set.of(Optional.class, OptionalInt.class, OptionalLong.class,
			OptionalDouble.class);

	private final Map<Class<?>, ValueCodec> codecs = new ConcurrentHashMap<>();

	private final ValueMapper mapper;

	/** The prefix of exception messages, which names the state. */
	private final String subject;

	public AnswerCodec(ValueMapper mapper, String state) {
		this.mapper = mapper;
		this.subject = "An answer of state '" + state + "'";
	}

	/**
	 * Returns the JSON of an answer.
	 * @throws IllegalArgumentException if the JSON is too large, or is no equal copy of
	 * the answer
	 */
	public byte[] write(@Nullable Object answer, Class<?> type) {
		return (answer != null) ? codecOf(type).copy(answer, null, MAX_ANSWER_BYTES).json() : JSON_NULL;
	}

	/**
	 * Reads a stored answer.
	 * @throws DataRetrievalFailureException if the JSON cannot be converted to the given
	 * type
	 */
	public @Nullable Object read(byte[] json, Class<?> type) {
		try {
			return (Arrays.equals(json, JSON_NULL) && !OPTIONALS.contains(type)) ? null : codecOf(type).read(json);
		}
		catch (IllegalArgumentException ex) {
			throw new DataRetrievalFailureException(
					"A request has committed, but its stored answer cannot be read. " + ex.getMessage(), ex);
		}
	}

	private ValueCodec codecOf(Class<?> type) {
		return this.codecs.computeIfAbsent(type,
				(same) -> new ValueCodec(this.mapper, type, Usage.RESULT, this.subject));
	}

}

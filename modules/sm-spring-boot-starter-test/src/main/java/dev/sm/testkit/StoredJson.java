package dev.sm.testkit;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;

import dev.sm.internal.json.ValueCodec;
import dev.sm.json.ValueMapper;

import org.springframework.core.ParameterizedTypeReference;

/**
 * Reads JSON as sm does, so that a test can check that a changed class still reads what
 * an earlier release has stored. Thread-safe.
 *
 * <pre>
 * Account account = new StoredJson().read("{\"balance\":100}", Account.class);
 * assertThat(account.cents()).isEqualTo(100);
 * </pre>
 */
public final class StoredJson {

	private final ValueMapper mapper;

	/** Creates a reader with sm's default mapper. */
	public StoredJson() {
		this(new ValueMapper(ValueMapper.builder().build()));
	}

	/**
	 * Creates a reader for an application that has replaced the mapper.
	 * @param mapper the application's bean
	 */
	public StoredJson(ValueMapper mapper) {
		this.mapper = mapper;
	}

	/**
	 * Reads a stored value or message.
	 * @param <T> the type of the value
	 * @param json the JSON, as the console or sm's table shows it
	 * @param type the class that the state or inbox declares
	 * @return the value
	 * @throws AssertionError if sm would not read the JSON, or not store the value again,
	 * or if the JSON has content in a field that the class neither has nor names in
	 * {@code @JsonIgnoreProperties}
	 */
	public <T> T read(String json, Class<T> type) {
		return read(json, ParameterizedTypeReference.forType(type));
	}

	/**
	 * Reads a stored value of a generic type, as {@link #read(String, Class)} does.
	 * @param <T> the type of the value
	 * @param json the JSON, as the console or sm's table shows it
	 * @param type the type that the state declares
	 * @return the value
	 */
	@SuppressWarnings("unchecked") // the codec reads values of type T
	public <T> T read(String json, ParameterizedTypeReference<T> type) {
		Type declared = type.getType();
		ValueCodec codec = new ValueCodec(this.mapper, declared, ValueCodec.Usage.STATE, "The stored JSON");
		try {
			ValueCodec.Read read = codec.inspect(json.getBytes(StandardCharsets.UTF_8));
			if (!read.unread().isEmpty()) {
				throw new AssertionError("The stored JSON has content in the fields " + read.unread() + ", which "
						+ declared.getTypeName() + " does not read. If you have removed them, name them in "
						+ "@JsonIgnoreProperties");
			}
			return (T) codec.copy(read.value()).value();
		}
		catch (IllegalArgumentException ex) {
			throw new AssertionError(ex.getMessage(), ex);
		}
	}

}

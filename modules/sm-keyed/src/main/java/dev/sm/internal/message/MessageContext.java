package dev.sm.internal.message;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.internal.keyed.Limits;
import dev.sm.internal.keyed.ThreadValue;
import dev.sm.json.ValueMapper;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Carries the values of the application's {@code ThreadLocalAccessor} beans, such as a
 * tenant, from a sender to the listener. They are stored in the message's row as a JSON
 * object with the accessors' keys, or as an empty text if there are none. Thread-safe.
 */
public final class MessageContext {

	/**
	 * Handles only the object around the values, and changes no digit of them. It writes
	 * ASCII, because the encoding of the database may lack other characters.
	 */
	private static final JsonMapper JSON = JsonMapper.builder()
		.enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
		.enable(JsonWriteFeature.ESCAPE_NON_ASCII)
		.build();

	/** Lazy, because an accessor may depend on the bean that is declaring the inbox. */
	private final SingletonSupplier<Map<String, ThreadValue>> accessors;

	public MessageContext(ListableBeanFactory beans, ValueMapper mapper) {
		this.accessors = SingletonSupplier.of(() -> ThreadValue.ofAccessors(beans, mapper));
	}

	/**
	 * Returns this thread's values as the text for a row.
	 * @throws IllegalArgumentException if one cannot be written and read back, or they
	 * are too large
	 */
	public String capture() {
		Map<String, JsonNode> values = new TreeMap<>();
		this.accessors.obtain().forEach((key, accessor) -> {
			Object value = accessor.getter().get();
			if (value != null) {
				values.put(key, JSON.readTree(accessor.write(value)));
			}
		});
		String context = values.isEmpty() ? "" : JSON.writeValueAsString(values);
		Limits.requireShort(context, () -> "A message's context, with the values of " + values.keySet() + ",");
		return context;
	}

	/**
	 * Runs work with exactly the stored values, and then gives the thread its own back.
	 * If a value cannot be restored, this throws without running the work, which would
	 * otherwise write for the wrong tenant.
	 * @throws UnreadableMessageException if this release lacks an accessor, or cannot
	 * read its value
	 */
	void run(String stored, Runnable work) {
		Map<String, ThreadValue> accessors = this.accessors.obtain();
		JsonNode values = JSON.readTree(stored);
		// Guarantee M10: if a stored value has no accessor, the listener would run
		// without that value, for example without its tenant.
		for (String key : values.propertyNames()) {
			if (!accessors.containsKey(key)) {
				throw new UnreadableMessageException("The message was sent with a value for '" + key
						+ "', and no ThreadLocalAccessor bean has that key. Keep the bean until such messages are handled");
			}
		}
		Deque<Runnable> undo = new ArrayDeque<>();
		try {
			accessors.forEach((key, accessor) -> {
				Object former = accessor.getter().get();
				undo.push(() -> accessor.setter().accept(former));
				accessor.setter().accept(values.has(key) ? read(accessor, values.get(key)) : null);
			});
			work.run();
		}
		finally {
			undo.forEach(Runnable::run);
		}
	}

	private static Object read(ThreadValue accessor, JsonNode value) {
		try {
			return accessor.read(value.toString());
		}
		catch (IllegalArgumentException ex) {
			throw new UnreadableMessageException(ex);
		}
	}

}

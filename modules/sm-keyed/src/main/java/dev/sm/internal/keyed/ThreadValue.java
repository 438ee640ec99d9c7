package dev.sm.internal.keyed;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.json.ValueCodec;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;
import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/**
 * A thread-local value that sm carries to another thread as JSON, such as a tenant.
 */
public final class ThreadValue {

	private final Supplier<@Nullable Object> getter;

	private final Consumer<@Nullable Object> setter;

	private final ValueCodec codec;

	/**
	 * @param getter returns this thread's value, or {@code null} if it has none
	 * @param setter sets this thread's value, or removes it if given {@code null}
	 */
	public ThreadValue(Supplier<@Nullable Object> getter, Consumer<@Nullable Object> setter, ValueCodec codec) {
		this.getter = getter;
		this.setter = setter;
		this.codec = codec;
	}

	public Supplier<@Nullable Object> getter() {
		return this.getter;
	}

	public Consumer<@Nullable Object> setter() {
		return this.setter;
	}

	/**
	 * Returns the values of the application's {@code ThreadLocalAccessor} beans, by their
	 * keys, in the order of the beans.
	 */
	public static Map<String, ThreadValue> ofAccessors(ListableBeanFactory beans, ValueMapper mapper) {
		Map<String, ThreadValue> values = new LinkedHashMap<>();
		if (ClassUtils.isPresent("io.micrometer.context.ThreadLocalAccessor", ThreadValue.class.getClassLoader())) {
			BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, ThreadLocalAccessor.class)
				.forEach((name, bean) -> add(values, name, bean, mapper));
		}
		return values;
	}

	@SuppressWarnings("unchecked")
	private static void add(Map<String, ThreadValue> values, String name, Object bean, ValueMapper mapper) {
		ThreadLocalAccessor<Object> accessor = (ThreadLocalAccessor<Object>) bean;
		ResolvableType type = ResolvableType.forClass(ThreadLocalAccessor.class, bean.getClass()).getGeneric(0);
		// Skip accessors of Spring's and Micrometer's types. Those are live objects, such
		// as requests and spans, which cannot be sent as JSON.
		if (!type.toClass().getName().matches("(org\\.springframework|io\\.micrometer)\\..*")) {
			// a key that is no string may have another text in each process
			String key = (accessor.key() instanceof String text) ? text : name;
			Assert.state(!values.containsKey(key),
					() -> "Two ThreadLocalAccessor beans have the key '" + key + "'. Give '" + name + "' another one");
			Consumer<@Nullable Object> setter = (value) -> {
				if (value != null) {
					accessor.setValue(value);
				}
				else {
					accessor.setValue();
				}
			};
			values.put(key, new ThreadValue(accessor::getValue, setter, new ValueCodec(mapper, type.getType(),
					Usage.REQUEST, "The value of the ThreadLocalAccessor '" + name + "'")));
		}
	}

	public String write(Object value) {
		return new String(this.codec.copy(value, null, Limits.MAX_JSON_BYTES).json(), StandardCharsets.UTF_8);
	}

	public Object read(String json) {
		return this.codec.read(json.getBytes(StandardCharsets.UTF_8));
	}

}

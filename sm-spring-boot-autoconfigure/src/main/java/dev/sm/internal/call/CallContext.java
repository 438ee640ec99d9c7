package dev.sm.internal.call;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.PooledThreads;
import dev.sm.internal.json.ValueCodec;
import dev.sm.json.ValueMapper;
import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/**
 * The thread-local values that travel with a call, each as JSON in a header: first the
 * user of Spring Security and the locale, and then the value of each
 * {@code ThreadLocalAccessor} bean. So a bean can replace the user by one with the
 * application's own principal. Thread-safe.
 */
final class CallContext {

	private static final String USER = "user";

	/** {@code null} without Spring Security. */
	final @Nullable Users users;

	/** By the names of their headers. */
	private final Map<String, Slot> slots = new LinkedHashMap<>();

	CallContext(ListableBeanFactory beans, ValueMapper mapper) {
		Users users = PooledThreads.SECURITY ? new Users(beans) : null;
		this.users = users;
		ValueMapper plain = new ValueMapper(JsonMapper.shared());
		if (users != null) {
			this.slots.put(USER, new Slot(() -> Users.of(users.context()), (user) -> users.set((Users.User) user),
					new ValueCodec(plain, Users.User.class, "The user of a call")));
		}
		Supplier<@Nullable Object> locale = () -> (LocaleContextHolder.getLocaleContext() != null)
				? LocaleContextHolder.getLocale().toLanguageTag() : null;
		this.slots.put("locale", new Slot(locale,
				(tag) -> LocaleContextHolder.setLocale((tag != null) ? Locale.forLanguageTag((String) tag) : null),
				new ValueCodec(plain, String.class, "The locale of a call")));
		if (ClassUtils.isPresent("io.micrometer.context.ThreadLocalAccessor", getClass().getClassLoader())) {
			BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, ThreadLocalAccessor.class)
				.forEach((name, bean) -> add(name, bean, mapper));
		}
	}

	@SuppressWarnings("unchecked")
	private void add(String name, Object bean, ValueMapper mapper) {
		ThreadLocalAccessor<Object> accessor = (ThreadLocalAccessor<Object>) bean;
		ResolvableType type = ResolvableType.forClass(ThreadLocalAccessor.class, bean.getClass()).getGeneric(0);
		// Spring's and Micrometer's own hold requests and spans, which cannot travel
		if (!type.toClass().getName().matches("(org\\.springframework|io\\.micrometer)\\..*")) {
			this.slots.put("context-" + name, new Slot(accessor::getValue,
					(value) -> Optional.ofNullable(value).ifPresentOrElse(accessor::setValue, accessor::setValue),
					new ValueCodec(mapper, type.getType(), "The value of the ThreadLocalAccessor '" + name + "'")));
		}
	}

	/** Returns the headers for the values of this thread. */
	Map<String, String> capture() {
		// a team that has an accessor has read what travels
		if (this.users != null && this.slots.keySet().equals(Set.of(USER, "locale"))) {
			this.users.warnOfOwnPrincipal();
		}
		Map<String, String> headers = new HashMap<>();
		this.slots.forEach((header, slot) -> Optional.ofNullable(slot.getter().get())
			.ifPresent((value) -> headers.put(header, slot.write(value))));
		return headers;
	}

	/** Returns the header for a user who is not that of this thread. */
	Map<String, String> headersOf(Users.User user) {
		return Map.of(USER, Objects.requireNonNull(this.slots.get(USER)).write(user));
	}

	/** Gives this thread the values of some headers, and takes all others from it. */
	void restore(Map<String, String> headers) {
		PooledThreads.clear();
		this.slots.values().forEach((slot) -> slot.setter().accept(null));
		this.slots.forEach((header, slot) -> Optional.ofNullable(headers.get(header))
			.ifPresent((json) -> slot.setter().accept(slot.codec().read(json.getBytes(StandardCharsets.UTF_8)))));
	}

	/**
	 * One thread-local value.
	 *
	 * @param setter takes {@code null} to remove it
	 */
	private record Slot(Supplier<@Nullable Object> getter, Consumer<@Nullable Object> setter, ValueCodec codec) {

		String write(Object value) {
			return new String(this.codec.write(value), StandardCharsets.UTF_8);
		}

	}

}

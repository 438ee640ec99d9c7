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
 * Copies thread-local values from the caller's thread to the owner's, each as JSON in a
 * header of the request. They are restored in this order: the user of Spring Security,
 * the locale, and the value of each {@code ThreadLocalAccessor} bean. As those beans come
 * last, one can replace the user by one with the application's own principal.
 * Thread-safe.
 */
final class CallContext {

	private static final String USER = "user";

	/** Reads and sets the current user; {@code null} without Spring Security. */
	final @Nullable Users users;

	/** The values that are copied, by their header names, in the order of restoring. */
	private final Map<String, Accessor> byName = new LinkedHashMap<>();

	CallContext(ListableBeanFactory beans, ValueMapper mapper) {
		Users users = PooledThreads.SECURITY ? new Users(beans) : null;
		this.users = users;
		ValueMapper plain = new ValueMapper(JsonMapper.shared());
		if (users != null) {
			this.byName.put(USER, new Accessor(() -> Users.of(users.context()), (user) -> users.set((Users.User) user),
					new ValueCodec(plain, Users.User.class, "The user of a call")));
		}
		Supplier<@Nullable Object> locale = () -> (LocaleContextHolder.getLocaleContext() != null)
				? LocaleContextHolder.getLocale().toLanguageTag() : null;
		this.byName.put("locale", new Accessor(locale,
				(tag) -> LocaleContextHolder.setLocale((tag != null) ? Locale.forLanguageTag((String) tag) : null),
				new ValueCodec(plain, String.class, "The locale of a call")));
		if (ClassUtils.isPresent("io.micrometer.context.ThreadLocalAccessor", getClass().getClassLoader())) {
			BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, ThreadLocalAccessor.class)
				.forEach((name, bean) -> addBean(name, bean, mapper));
		}
	}

	@SuppressWarnings("unchecked")
	private void addBean(String name, Object bean, ValueMapper mapper) {
		ThreadLocalAccessor<Object> accessor = (ThreadLocalAccessor<Object>) bean;
		ResolvableType type = ResolvableType.forClass(ThreadLocalAccessor.class, bean.getClass()).getGeneric(0);
		// Skip accessors of Spring's and Micrometer's types. Those are live objects, such
		// as requests and spans, which cannot be sent as JSON.
		if (!type.toClass().getName().matches("(org\\.springframework|io\\.micrometer)\\..*")) {
			this.byName.put("context-" + name, new Accessor(accessor::getValue,
					(value) -> Optional.ofNullable(value).ifPresentOrElse(accessor::setValue, accessor::setValue),
					new ValueCodec(mapper, type.getType(), "The value of the ThreadLocalAccessor '" + name + "'")));
		}
	}

	/** Returns the headers for the values of this thread. */
	Map<String, String> capture() {
		// Warn that a custom principal is not copied, unless the application has a
		// ThreadLocalAccessor bean, which is the remedy that the warning recommends.
		if (this.users != null && this.byName.keySet().equals(Set.of(USER, "locale"))) {
			this.users.warnIfCustomPrincipal();
		}
		Map<String, String> headers = new HashMap<>();
		this.byName.forEach((header, each) -> Optional.ofNullable(each.getter().get())
			.ifPresent((value) -> headers.put(header, each.write(value))));
		return headers;
	}

	/** Returns the header that carries a given user, instead of this thread's. */
	Map<String, String> headersOf(Users.User user) {
		return Map.of(USER, Objects.requireNonNull(this.byName.get(USER)).write(user));
	}

	/**
	 * Sets this thread's values from the headers, and clears each value that has no
	 * header. So an empty map cleans the thread for its next call.
	 */
	void restore(Map<String, String> headers) {
		PooledThreads.clear();
		this.byName.values().forEach((each) -> each.setter().accept(null));
		this.byName.forEach((header, each) -> Optional.ofNullable(headers.get(header))
			.ifPresent((json) -> each.setter().accept(each.codec().read(json.getBytes(StandardCharsets.UTF_8)))));
	}

	/**
	 * How to read, set and serialize one thread-local value.
	 *
	 * @param setter sets the value on the current thread, or removes it if given
	 * {@code null}
	 */
	private record Accessor(Supplier<@Nullable Object> getter, Consumer<@Nullable Object> setter, ValueCodec codec) {

		String write(Object value) {
			return new String(this.codec.write(value), StandardCharsets.UTF_8);
		}

	}

}

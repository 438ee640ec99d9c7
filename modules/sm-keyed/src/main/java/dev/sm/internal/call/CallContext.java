package dev.sm.internal.call;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.PooledThreads;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.json.ValueCodec;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.internal.keyed.ThreadValue;
import dev.sm.json.ValueMapper;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.util.Assert;

/**
 * Copies thread-local values from the caller's thread to the owner's, each as JSON in a
 * header of the request. They are restored in this order: the user of Spring Security,
 * the locale, and the value of each {@code ThreadLocalAccessor} bean. As those beans come
 * last, one can replace the user by one with the application's own principal.
 * Thread-safe.
 */
final class CallContext {

	private static final String USER = "user";

	/**
	 * Begins the header of each accessor bean. That header is empty if the bean has no
	 * value, so that the owner knows all accessors of the caller's release.
	 */
	private static final String BEAN_PREFIX = "context-";

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Calls.class));

	/** Writes the user and the locale, whatever mapper the application has. */
	private static final ValueMapper PLAIN = new ValueMapper(JsonMapper.shared());

	/** Reads and sets the current user; {@code null} without Spring Security. */
	final @Nullable Users users;

	/** The values that are copied, by their header names, in the order of restoring. */
	private final Map<String, ThreadValue> byName = new LinkedHashMap<>();

	CallContext(ListableBeanFactory beans, ValueMapper mapper) {
		Users users = PooledThreads.SECURITY ? new Users(beans) : null;
		this.users = users;
		if (users != null) {
			this.byName.put(USER,
					new ThreadValue(() -> Users.of(users.context()), (user) -> users.set((Users.User) user),
							new ValueCodec(PLAIN, Users.User.class, Usage.REQUEST, "The user of a call")));
		}
		Supplier<@Nullable Object> locale = () -> (LocaleContextHolder.getLocaleContext() != null)
				? LocaleContextHolder.getLocale().toLanguageTag() : null;
		this.byName.put("locale", new ThreadValue(locale,
				(tag) -> LocaleContextHolder.setLocale((tag != null) ? Locale.forLanguageTag((String) tag) : null),
				new ValueCodec(PLAIN, String.class, Usage.REQUEST, "The locale of a call")));
		ThreadValue.ofAccessors(beans, mapper)
			.forEach((key, value) -> this.byName.put(BEAN_PREFIX + URLEncoder.encode(key, StandardCharsets.UTF_8),
					value));
	}

	/** Returns the headers for the values of this thread. */
	Map<String, String> capture() {
		// Warn that a custom principal is not copied, unless the application has a
		// ThreadLocalAccessor bean, which is the remedy that the warning recommends.
		if (this.users != null && this.byName.keySet().equals(Set.of(USER, "locale"))) {
			this.users.warnIfCustomPrincipal();
		}
		Map<String, String> headers = new HashMap<>();
		this.byName.forEach((header, each) -> {
			Object value = each.getter().get();
			if (value != null || header.startsWith(BEAN_PREFIX)) {
				headers.put(header, (value != null) ? each.write(value) : "");
			}
		});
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
		headers.forEach((header, json) -> {
			if (header.startsWith(BEAN_PREFIX) && !json.isEmpty() && !this.byName.containsKey(header)) {
				requireNotRenamed(header, headers.keySet());
			}
		});
		this.byName.forEach((header, each) -> {
			String json = headers.get(header);
			if (json != null && !json.isEmpty()) {
				each.setter().accept(each.read(json));
			}
		});
	}

	/**
	 * Checks a value for which this release has no accessor. If the caller lacks one of
	 * this release's too, the two may be the same, and the method would run without its
	 * tenant. Otherwise the accessor was added or removed, and this release does not
	 * expect the value.
	 */
	private void requireNotRenamed(String unknown, Set<String> sent) {
		for (String own : this.byName.keySet()) {
			Assert.state(!own.startsWith(BEAN_PREFIX) || sent.contains(own), () -> "it got '" + unknown
					+ "', but expects '" + own + "'. Keep the key of a ThreadLocalAccessor in all releases");
		}
		logger.atLevel(Level.WARN, unknown)
			.log("Keyed methods run without their caller's '{}'. If they need it, add its ThreadLocalAccessor",
					unknown);
	}

}

package dev.sm.autoconfigure;

import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.ShardsProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The properties that ask for something: they differ from their default, and no
 * {@code enabled=false} above them switches them off. Each is reported once at most.
 */
final class ChangedProperties {

	private static final Logger logger = LoggerFactory.getLogger(ChangedProperties.class);

	private final Map<String, Object> values = new LinkedHashMap<>();

	private final Binder binder;

	ChangedProperties(SmProperties properties, Binder binder) {
		this.binder = binder;
		collect("sm", properties, null);
	}

	private void collect(String key, @Nullable Object value, @Nullable Object standard) {
		if (value == null || ObjectUtils.isEmpty(value)) {
			return;
		}
		if (value instanceof Map<?, ?> map) {
			checkNames(key, map);
			map.forEach((name, each) -> collect(key + "." + name, each, null));
		}
		else if (!(value instanceof Record)) {
			if (!value.equals(standard)) {
				this.values.put(key, value);
			}
		}
		// a program cannot be created without its URL, so it has no defaults
		else if (!(value instanceof ShardsProperties.Program)) {
			collectGroup(key, value,
					(standard != null) ? standard : new Binder().bindOrCreate("", Bindable.of(value.getClass())));
		}
	}

	private void collectGroup(String key, Object group, Object defaults) {
		int before = this.values.size();
		for (RecordComponent part : group.getClass().getRecordComponents()) {
			collect(key + "." + DataObjectPropertyName.toDashedForm(part.getName()),
					ReflectionUtils.invokeMethod(part.getAccessor(), group),
					ReflectionUtils.invokeMethod(part.getAccessor(), defaults));
		}
		if (this.values.size() > before && text(key + ".enabled").equalsIgnoreCase("false")) {
			this.values.keySet().removeIf((each) -> each.startsWith(key + "."));
		}
	}

	private String text(String key) {
		return this.binder.bind(ConfigurationPropertyName.adapt(key, '.'), Bindable.of(String.class))
			.orElseGet(() -> "");
	}

	/** Spring binds the same properties to 'redis-1' and to a variable's 'redis1'. */
	private static void checkNames(String key, Map<?, ?> entries) {
		Map<ConfigurationPropertyName, Object> seen = new HashMap<>();
		for (Object name : entries.keySet()) {
			Object other = seen.put(ConfigurationPropertyName.adapt(name.toString(), '.'), name);
			if (other != null) {
				logger.warn("'{}' has both '{}' and '{}', with the same properties. Spell the name in one way. "
						+ "In an environment variable, write '_' for its '-'.", key, other, name);
			}
		}
	}

	/** Warns of values that Spring accepts, but that hardly anyone means. */
	void checkValues() {
		this.values.forEach((key, value) -> {
			if (value instanceof Duration time && !time.isZero() && text(key).matches("\\d+")) {
				logger.warn("'{}' has no unit, so it is {}ms. Add one, such as 'ms' or 's'.", key, time.toMillis());
			}
			if (value.toString().matches(".*\\$\\{.+}.*")) {
				logger.warn("'{}' has a placeholder without a value, which is used as plain text. "
						+ "Set the variable that it names.", key);
			}
		});
	}

	/**
	 * Reports the properties at or below some names as having no effect.
	 * @param fatal whether the start fails; otherwise a warning is logged
	 * @param names the names after the prefix, separated by spaces
	 */
	void report(boolean fatal, String prefix, String names, String reason, String fix) {
		List<String> found = this.values.keySet()
			.stream()
			.filter((key) -> Stream.of(names.split(" "))
				.anyMatch((name) -> (key + ".").startsWith(prefix + name + ".")))
			.toList();
		found.forEach(this.values::remove);
		for (String key : found) {
			String description = "'" + key + "' has no effect, because " + reason + ".";
			String action = fix + ", or remove '" + key + "'.";
			if (fatal) {
				throw new InvalidPropertyException(key, description, action);
			}
			logger.warn("{} {}", description, action);
		}
	}

}

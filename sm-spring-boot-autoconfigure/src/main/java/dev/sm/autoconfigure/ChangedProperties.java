package dev.sm.autoconfigure;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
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
import org.springframework.util.ReflectionUtils;

/**
 * The properties that ask for something: they differ from their default, and no
 * {@code enabled=false} above them switches them off. Each is reported once at most.
 */
final class ChangedProperties {

	private static final Logger logger = LoggerFactory.getLogger(ChangedProperties.class);

	private final List<String> keys = new ArrayList<>();

	private final Binder binder;

	ChangedProperties(SmProperties properties, Binder binder) {
		this.binder = binder;
		collect("sm", properties, null);
	}

	private void collect(String key, @Nullable Object value, @Nullable Object standard) {
		if (value == null || "".equals(value)) {
			return;
		}
		if (value instanceof Map<?, ?> map) {
			map.forEach((name, each) -> collect(key + "." + name, each, null));
		}
		else if (!(value instanceof Record)) {
			if (!value.equals(standard)) {
				this.keys.add(key);
			}
		}
		// a program cannot be created without its URL, so it has no defaults
		else if (!(value instanceof ShardsProperties.Program)) {
			collectGroup(key, value,
					(standard != null) ? standard : new Binder().bindOrCreate("", Bindable.of(value.getClass())));
		}
	}

	private void collectGroup(String key, Object group, Object defaults) {
		int first = this.keys.size();
		for (RecordComponent part : group.getClass().getRecordComponents()) {
			collect(key + "." + DataObjectPropertyName.toDashedForm(part.getName()),
					ReflectionUtils.invokeMethod(part.getAccessor(), group),
					ReflectionUtils.invokeMethod(part.getAccessor(), defaults));
		}
		List<String> added = this.keys.subList(first, this.keys.size());
		if (!added.isEmpty()
				&& this.binder.bind(ConfigurationPropertyName.adapt(key + ".enabled", '.'), Bindable.of(String.class))
					.orElseGet(() -> "")
					.equalsIgnoreCase("false")) {
			added.clear();
		}
	}

	/**
	 * Reports the properties at or below some names as having no effect.
	 * @param fatal whether the start fails; otherwise a warning is logged
	 * @param names the names after the prefix, separated by spaces
	 */
	void report(boolean fatal, String prefix, String names, String reason, String fix) {
		List<String> found = this.keys.stream()
			.filter((key) -> Stream.of(names.split(" "))
				.anyMatch((name) -> (key + ".").startsWith(prefix + name + ".")))
			.toList();
		this.keys.removeAll(found);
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

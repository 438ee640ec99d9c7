package dev.sm.autoconfigure.properties;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The reference page of all properties, from the records that they are bound to. Spring
 * Boot's metadata has no properties below maps, so this page does not use it.
 */
final class PropertiesPage {

	private static final String INTRODUCTION = """
			# Properties

			All properties of sm, generated from the code. `NAME` is a name that you choose.

			- Durations look like `500ms`, `10s`, `5m`, `1h` or `7d`. If a duration other than 0 has no unit, the application fails to start. Sizes look like `4KB` or `1MB`.
			- A switch is `true`, `on`, `yes` or `1`, or else `false`, `off`, `no` or `0`, in any case. With any other value, the application fails to start. An empty value is allowed only for `sm.cache.spring.enabled`, where it selects the default.
			- sm drops the spaces around a value and around `spring.application.name`, but not around a password or a token. To keep them below `sm`, put the value in double quotes.
			- A list cannot take the place of names. Spring Boot ignores case, dashes and underscores in a `NAME`, and ends it at a dot. Put a name in brackets to keep it as it is, as in `"[ip-10-0-1-11]"`. If Spring Boot reads the names of two entries as one, the application fails to start.
			- An environment variable can set any property: `SM_COORDINATION_SESSIONTTL` is `sm.coordination.session-ttl`.
			- If an unknown name below `sm` is one or two letters from a real one, the application fails to start. For other unknown names, sm logs a warning. It does not check environment variables.
			""";

	private final StringBuilder text = new StringBuilder(INTRODUCTION);

	private PropertiesPage() {
	}

	static String write() {
		PropertiesPage page = new PropertiesPage();
		page.section("sm", SmProperties.class);

		return page.text.toString();
	}

	private void section(String prefix, Class<?> type) {
		this.text.append("\n## ").append(prefix).append("\n\n| property | default | description |\n|---|---|---|\n");
		Map<String, Class<?>> sections = new LinkedHashMap<>();
		rows(prefix, type, sections);
		sections.forEach(this::section);
	}

	private void rows(String prefix, Class<?> type, Map<String, Class<?>> sections) {
		Map<String, String> descriptions = descriptions(type);
		for (int index = 0; index < type.getRecordComponents().length; index++) {
			RecordComponent component = type.getRecordComponents()[index];
			String name = prefix + "." + DataObjectPropertyName.toDashedForm(component.getName());
			if (Map.class.isAssignableFrom(component.getType())) {
				sections.put(name + ".NAME",
						(Class<?>) ((ParameterizedType) component.getGenericType()).getActualTypeArguments()[1]);
			}
			else if (component.getType().isRecord() && type == SmProperties.class) {
				sections.put(name, component.getType());
			}
			else if (component.getType().isRecord()) {
				rows(name, component.getType(), sections);
			}
			else {
				row(name, value(type, index), descriptions.get(component.getName()) + choices(component.getType()));
			}
		}
	}

	private void row(String name, String value, String description) {
		this.text.append("| `%s` | %s | %s |\n".formatted(name, value, description.replace("|", "\\|")));
	}

	private static String value(Class<?> type, int index) {
		DefaultValue value = type.getDeclaredConstructors()[0].getParameters()[index].getAnnotation(DefaultValue.class);
		return (value == null || value.value().length == 0 || value.value()[0].isEmpty()) ? ""
				: "`" + String.join(",", value.value()) + "`";
	}

	private static String choices(Class<?> type) {
		if (!type.isEnum()) {
			return "";
		}
		return Arrays.stream(type.getEnumConstants())
			.map((choice) -> "`" + ((Enum<?>) choice).name().toLowerCase(Locale.ROOT).replace('_', '-') + "`")
			.collect(Collectors.joining(", ", " One of ", "."));
	}

	/** The texts of a record's Javadoc by component. */
	private static Map<String, String> descriptions(Class<?> type) {
		String source = read(type);
		String before = source.substring(0, source.indexOf("record " + type.getSimpleName() + "("));
		String comment = before.substring(before.lastIndexOf("/**\n"), before.lastIndexOf("*/"));
		Map<String, String> descriptions = new TreeMap<>();
		Matcher parameter = Pattern.compile("(?s)@param (\\w+) (.*?)(?=\\R\\s*\\* @param|$)").matcher(comment);
		while (parameter.find()) {
			descriptions.put(parameter.group(1), parameter.group(2).replaceAll("\\s*\\R\\s*\\*\\s*", " ").strip());
		}
		return descriptions;
	}

	private static String read(Class<?> type) {
		try {
			return Files.readString(
					Path.of("src/main/java", type.getName().replaceAll("\\$.*", "").replace('.', '/') + ".java"));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}

package dev.sm.autoconfigure;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.operations.diagnostics.NearestName;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ObjectUtils;

/**
 * Check for unknown properties below {@code sm}. It is more lenient with environment
 * variables: their names are ambiguous, and an unrelated one may start with {@code SM_}.
 * It ignores keys below {@code sm.test}, which tests use.
 */
final class UnknownPropertiesCheck {

	private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("sm");

	private static final String TESTS = "test";

	/** Deeper below 'logging' and 'management', 'sm' names loggers and meters. */
	private static final Pattern INDENTED = Pattern
		.compile("(?:(?:spring|server)(?:\\..+?)??|logging|management)\\.(sm\\..+)");

	private final KnownProperties known = KnownProperties.of(SmProperties.class);

	private final Map<String, String> unknown = new TreeMap<>();

	private final Environment environment;

	private UnknownPropertiesCheck(Environment environment) {
		this.environment = environment;
	}

	/**
	 * A sentence for each unknown key of the enumerable sources, with the most similar
	 * key.
	 */
	static Collection<String> check(Environment environment) {
		UnknownPropertiesCheck check = new UnknownPropertiesCheck(environment);
		for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
			check.checkSource(source);
		}
		return check.unknown.values();
	}

	private void checkSource(ConfigurationPropertySource source) {
		if (source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource variables) {
			checkVariables(variables);
		}
		if (source instanceof IterableConfigurationPropertySource iterable) {
			for (ConfigurationPropertyName name : iterable) {
				if (!ROOT.isAncestorOf(name)) {
					checkIndentation(source, name);
				}
				else if (!(source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)) {
					checkName(source, name);
				}
			}
		}
	}

	private void checkVariables(PropertySource<?> source) {
		EnvironmentVariables variables = new EnvironmentVariables(this.known, this::isDeclared);
		for (String variable : ((SystemEnvironmentPropertySource) source).getPropertyNames()) {
			List<String> names = variables.unknownName(variable);
			if (names == null) {
				continue;
			}
			if (new EnvironmentVariables(this.known, (entry) -> true).unknownName(variable) == null) {
				this.unknown.put(variable,
						"'" + variable + "' has no effect, because a variable cannot introduce a name with '_'. "
								+ "Choose a name of letters and digits, or declare it with '-' in a file.");
			}
			else {
				add(variable, names, "environment variable");
			}
		}
	}

	private boolean isDeclared(String entry) {
		ConfigurationPropertyName name = ConfigurationPropertyName.adapt(entry, '.');
		return StreamSupport.stream(ConfigurationPropertySources.get(this.environment).spliterator(), false)
			.anyMatch((source) -> source instanceof IterableConfigurationPropertySource names
					&& names.stream().anyMatch(name::isAncestorOf));
	}

	private void checkIndentation(ConfigurationPropertySource source, ConfigurationPropertyName name) {
		Matcher indented = INDENTED.matcher(name.toString());
		if (!indented.matches()) {
			return;
		}
		ConfigurationPropertyName meant = ConfigurationPropertyName.adapt(indented.group(1), '.');
		List<String> names = below(meant);
		if (find(names) != null) {
			String description = "'" + name + "' (from " + origin(source, source.getConfigurationProperty(name))
					+ ") has no effect.";
			String action = "Name it '" + meant + "'. In YAML, do not indent 'sm:'.";
			// such names as 'sm.enabled' may belong to another library
			if (names.size() > 1 && !isDeclared("sm." + names.get(0))) {
				throw new InvalidPropertyException(name.toString(), description, action);
			}
			this.unknown.putIfAbsent(name.toString(), description + " " + action);
		}
	}

	private void checkName(ConfigurationPropertySource source, ConfigurationPropertyName name) {
		List<String> names = below(name);
		KnownProperties property = find(names);
		ConfigurationProperty found = source.getConfigurationProperty(name);
		// Spring ignores 'sm.jobs=false' if a property below it is set too
		if (property != null && property.kind() == KnownProperties.Kind.GROUP && found != null
				&& !ObjectUtils.isEmpty(found.getValue())) {
			this.unknown.putIfAbsent(name.toString(),
					"'" + name + "' (from " + origin(source, found) + ") is a group. Set a property below it: "
							+ String.join(", ", property.children().keySet()) + ".");
		}
		if (property == null && !TESTS.equals(names.get(0))) {
			add("sm." + String.join(".", names), names, origin(source, found));
		}
	}

	private static List<String> below(ConfigurationPropertyName name) {
		return IntStream.range(1, name.getNumberOfElements())
			.mapToObj((index) -> name.getElement(index, Form.DASHED))
			.toList();
	}

	private @Nullable KnownProperties find(List<String> names) {
		KnownProperties property = this.known;
		for (String name : names) {
			property = (property != null) ? property.child(name) : null;
		}
		return property;
	}

	private void add(String key, List<String> names, String origin) {

		String removed = RemovedProperties.check("sm." + String.join(".", names), this.environment);
		if (removed != null) {
			this.unknown.putIfAbsent(key, removed);
			return;
		}
		String nearest = NearestName.ofKey(names, this.known.values(names)).orElseThrow();
		this.unknown.putIfAbsent(key,
				"Unknown property '" + key + "' (from " + origin + "). Did you mean 'sm." + nearest + "'?");
	}

	private static String origin(ConfigurationPropertySource source, @Nullable ConfigurationProperty found) {
		if (found != null && found.getOrigin() != null) {
			return found.getOrigin().toString();
		}
		Object underlying = source.getUnderlyingSource();
		return (underlying instanceof PropertySource<?> propertySource) ? propertySource.getName()
				: "an unnamed source";
	}

}

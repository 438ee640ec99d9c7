package dev.sm.autoconfigure.properties;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Bind handler that gives each entry of a map below {@code sm} one spelling. Spring Boot
 * reads {@code redis-a} in a file and {@code REDISA} in an environment variable as one
 * name, but puts both spellings into the map, each with the properties of both. One
 * server would then be two nodes. It rejects entries that would be lost or misnamed:
 * those of a list, two whose names Spring Boot reads as one, and nodes whose names it
 * cuts short. Not thread-safe.
 */
final class MapKeyBindHandler extends AbstractBindHandler {

	/** The names of the maps whose binding has begun. */
	private final Set<ConfigurationPropertyName> maps = new HashSet<>();

	MapKeyBindHandler(BindHandler parent) {
		super(parent);
	}

	@Override
	public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
		if (SettingsBinder.SM.isAncestorOf(name)) {
			if (this.maps.contains(name.getParent()) && target.getType().toClass().isRecord()) {
				checkEntry(name, context);
				checkVariables(name, context);
			}
			if (this.maps.contains(name.getParent())
					&& !name.getLastElement(Form.ORIGINAL).equals(preferredSpelling(name, context))) {
				return null;
			}
			if (Map.class.isAssignableFrom(target.getType().toClass())) {
				this.maps.add(name);
			}
		}
		return super.onStart(name, target, context);
	}

	/** Spring Boot's own report would show the text, whose URLs may have passwords. */
	@Override
	public @Nullable Object onFailure(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
			Exception error) throws Exception {
		if (error instanceof ConverterNotFoundException
				&& (this.maps.contains(name) || this.maps.contains(name.getParent()))) {
			throw new StartFailureException("'" + name + "' has a text as its value, but needs properties below it.",
					"Remove that value, and give each entry a name and properties of its own, as in '"
							+ (this.maps.contains(name) ? name + ".<name>" : name) + ".<property>'.");
		}
		return super.onFailure(name, target, context, error);
	}

	/** Leaves out environment variables, which have neither lists nor dashes. */
	private static void checkEntry(ConfigurationPropertyName entry, BindContext context) {
		int index = entry.getNumberOfElements() - 1;
		Set<String> spellings = new LinkedHashSet<>();
		for (ConfigurationPropertySource source : context.getSources()) {
			if (source instanceof IterableConfigurationPropertySource names && !isVariables(source)) {
				Map<ConfigurationPropertyName, String> assigned = new HashMap<>();
				for (ConfigurationPropertyName name : names.filter((each) -> isPartOf(entry, each))) {
					checkNamed(name, index);
					String spelling = name.getElement(index, Form.ORIGINAL);
					assigned.putIfAbsent(name, spelling);
					spellings.add(spelling);
					for (String other : spellings) {
						if (!other.equals(spelling)
								&& (other.equals(assigned.get(name)) || isSplitElsewhere(other, spelling))) {
							throw new StartFailureException(
									"Spring Boot reads '" + other + "' and '" + spelling + "' below '"
											+ entry.getParent() + "' as one name.",
									"If they are two entries, put each name in brackets, as in \"[" + spelling
											+ "]\". Otherwise, spell them alike.");
						}
					}
				}
			}
		}
	}

	private static void checkNamed(ConfigurationPropertyName name, int index) {
		// YAML's key 1 looks like an index too, but only a list must begin with 0
		if (name.isNumericIndex(index) && name.getElement(index, Form.ORIGINAL).equals("0")) {
			throw new StartFailureException(
					"'" + name.chop(index) + "' is a list, so a new entry would rename those that follow it.",
					"Give each entry a name, as in 'a: { ... }'. If the list has been in use, keep its positions as "
							+ "the names: \"0\", \"1\" and so on, with the quotes in YAML.");
		}
		if (isUrlOfSplitNode(name, index)) {
			throw new StartFailureException("Spring Boot ends the name of a node at its first dot, in '" + name + "'.",
					"Put the node's name in brackets, as in \"[cache1.internal]\".");
		}
	}

	/**
	 * Spring Boot finds {@code NODES_REDIS_A_URL} only if it already knows the node
	 * {@code redis-a} from another source, and otherwise ignores it.
	 */
	private static void checkVariables(ConfigurationPropertyName entry, BindContext context) {
		int index = entry.getNumberOfElements() - 1;
		for (ConfigurationPropertyName name : names(context, true).filter(entry::isAncestorOf)
			.filter((each) -> isUrlOfSplitNode(each, index))
			.toList()) {
			List<String> parts = IntStream.range(index, name.getNumberOfElements() - 1)
				.mapToObj((i) -> name.getElement(i, Form.UNIFORM).toUpperCase(Locale.ROOT))
				.toList();
			String node = String.join("", parts);
			if (names(context, false).filter(entry.getParent()::isAncestorOf)
				.noneMatch((
						each) -> each.getElement(index, Form.ORIGINAL).replaceAll("[-_]", "").equalsIgnoreCase(node))) {
				throw new StartFailureException(
						"Spring Boot ends the name of a node at its first underscore, in the environment variable for '"
								+ name + "'.",
						"Write " + node + " instead of " + String.join("_", parts) + " in the variables of that node.");
			}
		}
	}

	private static Stream<ConfigurationPropertyName> names(BindContext context, boolean ofVariables) {
		return StreamSupport.stream(context.getSources().spliterator(), false)
			.flatMap((source) -> (source instanceof IterableConfigurationPropertySource names
					&& isVariables(source) == ofVariables) ? names.stream() : Stream.empty());
	}

	/** Whether a name is that of a node's URL, with several elements for the node. */
	private static boolean isUrlOfSplitNode(ConfigurationPropertyName name, int index) {
		return name.getElement(index - 1, Form.UNIFORM).equals("nodes") && name.getNumberOfElements() > index + 2
				&& name.getLastElement(Form.UNIFORM).equals("url");
	}

	/** Whether two spellings differ as {@code ip-1-11} and {@code ip-11-1} do. */
	private static boolean isSplitElsewhere(String one, String other) {
		return one.split("[-_]", -1).length == other.split("[-_]", -1).length
				&& !one.replace('_', '-').equalsIgnoreCase(other.replace('_', '-'));
	}

	private static boolean isPartOf(ConfigurationPropertyName entry, ConfigurationPropertyName name) {
		return entry.equals(name) || entry.isAncestorOf(name);
	}

	private static boolean isVariables(ConfigurationPropertySource source) {
		return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
	}

	/**
	 * Returns the spelling in the source with the lowest precedence, which is usually
	 * {@code application.yml}, so that an override does not rename the entry. A variable
	 * counts only if no other source has the entry, because it loses dashes and case.
	 */
	private static String preferredSpelling(ConfigurationPropertyName entry, BindContext context) {
		String preferred = null;
		for (ConfigurationPropertySource source : context.getSources()) {
			if (source instanceof IterableConfigurationPropertySource names
					&& (!isVariables(source) || preferred == null)) {
				preferred = names.stream()
					.filter((name) -> isPartOf(entry, name))
					.map((name) -> name.getElement(entry.getNumberOfElements() - 1, Form.ORIGINAL))
					.findFirst()
					.orElse(preferred);
			}
		}
		return (preferred != null) ? preferred : entry.getLastElement(Form.ORIGINAL);
	}

}

package dev.sm.autoconfigure;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Bind handler that gives each entry of a map below {@code sm} one spelling. Spring Boot
 * reads {@code redis-a} in a file and {@code REDISA} in an environment variable as one
 * name, but puts both spellings into the map, each with the properties of both. One
 * server would then be two nodes. Not thread-safe.
 */
final class MapKeyBindHandler extends AbstractBindHandler {

	private static final ConfigurationPropertyName SM = ConfigurationPropertyName.of("sm");

	/** The names of the maps whose binding has begun. */
	private final Set<ConfigurationPropertyName> maps = new HashSet<>();

	MapKeyBindHandler(BindHandler parent) {
		super(parent);
	}

	MapKeyBindHandler() {
		this(BindHandler.DEFAULT);
	}

	@Override
	public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
		if (SM.isAncestorOf(name)) {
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

	/**
	 * Returns the spelling in the source with the lowest precedence, which is usually
	 * {@code application.yml}, so that an override does not rename the entry. A variable
	 * counts only if no other source has the entry, because it loses dashes and case.
	 */
	private static String preferredSpelling(ConfigurationPropertyName entry, BindContext context) {
		String preferred = null;
		for (ConfigurationPropertySource source : context.getSources()) {
			boolean variables = source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
			if (source instanceof IterableConfigurationPropertySource names && (!variables || preferred == null)) {
				preferred = names.stream()
					.filter((name) -> entry.equals(name) || entry.isAncestorOf(name))
					.map((name) -> name.getElement(entry.getNumberOfElements() - 1, Form.ORIGINAL))
					.findFirst()
					.orElse(preferred);
			}
		}
		return (preferred != null) ? preferred : entry.getLastElement(Form.ORIGINAL);
	}

}

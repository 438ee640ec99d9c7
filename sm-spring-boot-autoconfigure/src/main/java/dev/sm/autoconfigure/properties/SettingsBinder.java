package dev.sm.autoconfigure.properties;

import java.util.function.BiConsumer;

import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;

/**
 * Reads settings as {@link SmProperties} is bound, so that a value means the same to a
 * condition, to a refresh and to the bound property. This type is not API.
 */
public final class SettingsBinder {

	static final ConfigurationPropertyName SM = ConfigurationPropertyName.of("sm");

	private SettingsBinder() {
	}

	/** Returns a binder for one thread. */
	public static Binder get(Environment environment) {
		return Binder.get(environment, handler(BindHandler.DEFAULT));
	}

	public static BindHandler handler(BindHandler parent) {
		return handler(parent, (name, written) -> {
		});
	}

	/**
	 * Returns the handler for the properties below {@code sm}.
	 * @param spaced receives each value whose spaces are dropped, as it is written
	 */
	public static BindHandler handler(BindHandler parent, BiConsumer<ConfigurationPropertyName, String> spaced) {
		return new MapKeyBindHandler(new ValueBindHandler(parent, spaced));
	}

	/** Reads a switch, and throws if its value is neither on nor off. */
	public static boolean isOn(Environment environment, String name, boolean byDefault) {
		return get(environment).bind(name, boolean.class).orElseGet(() -> byDefault);
	}

	/** Returns {@code spring.application.name}, or {@code ""} if there is none. */
	public static String applicationName(Environment environment) {
		return environment.getProperty("spring.application.name", "").strip();
	}

}

package dev.sm.autoconfigure.properties;

import java.util.List;

import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * What the module {@code sm-backplane} keeps in step on all instances.
 *
 * @param caches The application's own Caffeine caches.
 * @param stomp Spring's simple broker for STOMP.
 */
public record BackplaneProperties(@DefaultValue Caches caches, @DefaultValue Stomp stomp) {

	/**
	 * The application's own Caffeine caches.
	 *
	 * @param names Names of the caches to keep in step, or patterns such as "tenant-*".
	 * An eviction or a put removes the key from all other instances, so list only caches
	 * whose values can be loaded again.
	 */
	public record Caches(@DefaultValue List<String> names) {

		/** Reads the properties before their bean exists. */
		public static Caches of(Environment environment) {
			return SettingsBinder.get(environment).bindOrCreate("sm.backplane.caches", Caches.class);
		}

	}

	/**
	 * Spring's simple broker for STOMP.
	 *
	 * @param enabled Whether the simple broker's messages reach the clients of all
	 * instances.
	 */
	public record Stomp(@DefaultValue("false") boolean enabled) {
	}

}

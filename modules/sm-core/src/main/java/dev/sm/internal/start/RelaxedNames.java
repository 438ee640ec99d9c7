package dev.sm.internal.start;

import java.util.Collection;
import java.util.Locale;

/**
 * Compares names as Spring Boot's relaxed binding does, which ignores case and
 * punctuation. An environment variable can spell the cache {@code priceList} only as
 * {@code pricelist}, so an exact comparison would miss its settings.
 */
public final class RelaxedNames {

	private RelaxedNames() {
	}

	/**
	 * Returns how a name is spelled among others. That is the name itself if they contain
	 * it, or if they contain no other spelling of it.
	 */
	public static String spellingAmong(Collection<String> others, String name) {
		return others.contains(name) ? name
				: others.stream().filter((other) -> uniform(other).equals(uniform(name))).findFirst().orElse(name);
	}

	private static String uniform(String name) {
		return name.toLowerCase(Locale.ROOT).replaceAll("\\p{Punct}", "");
	}

}

package dev.sm.internal.services.pushgateway;

import dev.sm.routing.KeyCanonicalizer;

/**
 * Key canonicalizer that maps all paths of one group of metrics to the same key. Other
 * paths stay unchanged. Thread-safe.
 */
public final class GroupCanonicalizer implements KeyCanonicalizer {

	@Override
	public String name() {
		return "pushgateway-group";
	}

	@Override
	public String canonical(String key) {
		try {
			return GroupKey.parse(key).canonical();
		}
		catch (IllegalArgumentException ex) {
			return key;
		}
	}

}

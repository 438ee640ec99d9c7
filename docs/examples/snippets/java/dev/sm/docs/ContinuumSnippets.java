package dev.sm.docs;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumDiff;
import dev.sm.continuum.ContinuumSpec;

/**
 * What the docs show of continua.
 */
class ContinuumSnippets {

	// tag::compatible[]
	String serverOf(String key) {
		Continuum continuum = Continuum.of(ContinuumSpec.of("twemproxy-ketama")
			.hash("fnv1a_64")
			.hashTag("{}")
			.with("alpha", 1)
			.with("beta", 2)
			.with("gamma", 4));
		return continuum.nodeFor(key);
	}

	double moved(ContinuumSpec placed) {
		ContinuumSpec better = ContinuumSpec.of("weighted").with("alpha", 1).with("beta", 2).with("gamma", 4);
		return ContinuumDiff.between(Continuum.of(placed), Continuum.of(better)).share();
	}
	// end::compatible[]

}

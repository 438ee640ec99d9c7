package dev.sm.internal.operations.diagnostics;

import dev.sm.internal.cache.InvalidAlgorithmException;
import dev.sm.internal.cache.InvalidPoolException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Failure analyzer for pools with invalid properties. */
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class InvalidPoolFailureAnalyzer extends AbstractFailureAnalyzer<InvalidPoolException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, InvalidPoolException cause) {
		return new FailureAnalysis(sentence(String.valueOf(cause.getMessage())), action(cause), cause);
	}

	private static String action(InvalidPoolException cause) {
		String pool = "sm.cache.pools." + cause.getPool();
		if (cause instanceof InvalidAlgorithmException unknown) {
			return "Set '" + pool + ".continuum' to " + nearest(unknown)
					+ ", or add a bean of type ContinuumAlgorithm named '" + unknown.getAlgorithm() + "'.";
		}
		return cause.getAction();
	}

	private static String nearest(InvalidAlgorithmException unknown) {
		return NearestName.of(unknown.getAlgorithm(), unknown.getKnown())
			.map((name) -> "'" + name + "', the nearest name")
			.orElse("an algorithm that exists");
	}

	public static String sentence(String message) {
		String capitalised = Character.toUpperCase(message.charAt(0)) + message.substring(1);
		return capitalised.endsWith(".") ? capitalised : capitalised + ".";
	}

}

package dev.sm.internal.cache.migration;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

import dev.sm.cache.MigrationMode;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.NodeSettings;

import org.springframework.util.Assert;

/**
 * Text format of a phase: a first line with the version, then lines {@code name=value},
 * with weights as {@code from.node=weight}. Unknown names are ignored. A layout that
 * names no continuum uses the configured one.
 */
public final class PhaseDocument {

	private static final String HEADER = "sm-phase 1";

	private static final Pattern KNOWN_LINE = Pattern.compile(HEADER
			+ "|(m|step|mode|copying|automatic|aborted|sweep|startedAt)=.*|(from|to|continuum|hash|hash-tag)\\..*",
			Pattern.DOTALL);

	private PhaseDocument() {
	}

	public static String format(Phase phase) {
		StringBuilder text = new StringBuilder(HEADER).append('\n');
		appendLine(text, "m", phase.migrationId());
		appendLine(text, "step", phase.step());
		appendLine(text, "mode", (phase.mode() != null) ? phase.mode() : "");
		appendLine(text, "copying", phase.copying());
		appendLine(text, "automatic", phase.automatic());
		if (phase.aborting() && phase.step() != MigrationPhase.CANCEL) {
			appendLine(text, "aborted", phase.migrationId());
		}
		appendLine(text, "sweep", phase.sweep());
		appendLine(text, "startedAt", phase.startedAtEpochMillis());
		appendLayout(text, "from", phase.from());
		appendLayout(text, "to", phase.to());
		return text.toString();
	}

	/**
	 * Formats a phase, and keeps the lines that a later release has added to the text
	 * that it replaces.
	 */
	public static String format(Phase phase, String replaced) {
		StringBuilder text = new StringBuilder(format(phase));
		for (String line : replaced.split("\n", 0)) {
			if (!KNOWN_LINE.matcher(line).matches()) {
				text.append(line).append('\n');
			}
		}
		return text.toString();
	}

	private static void appendLayout(StringBuilder text, String side, Layout layout) {
		if (layout.algorithm() != null) {
			appendLine(text, "continuum." + side, layout.algorithm());
			appendLine(text, "hash." + side, Objects.requireNonNullElse(layout.hash(), ""));
			appendLine(text, "hash-tag." + side, Objects.requireNonNullElse(layout.hashTag(), ""));
		}
		layout.weights().forEach((node, weight) -> appendLine(text, side + "." + node, weight));
	}

	private static void appendLine(StringBuilder text, String name, Object value) {
		text.append(name).append('=').append(value).append('\n');
	}

	/**
	 * Parses the text.
	 * @throws IllegalArgumentException if it is invalid or has another version
	 */
	public static Phase parse(String text) {
		String[] lines = text.split("\n", 0);
		if (lines.length == 0 || !HEADER.equals(lines[0])) {
			throw new IllegalArgumentException("it must start with '" + HEADER + "'");
		}
		Map<String, String> values = new LinkedHashMap<>();
		for (int i = 1; i < lines.length; i++) {
			int equals = lines[i].indexOf('=');
			if (equals < 1) {
				throw new IllegalArgumentException("line " + (i + 1) + " must be 'name=value'");
			}
			values.put(lines[i].substring(0, equals), lines[i].substring(equals + 1));
		}
		String mode = values.getOrDefault("mode", "");
		long migrationId = number(values, "m");
		MigrationPhase step = MigrationPhase.valueOf(values.getOrDefault("step", ""));
		return new Phase(migrationId, step, mode.isEmpty() ? null : MigrationMode.valueOf(mode), layout(values, "from"),
				layout(values, "to"), flag(values, "copying"), flag(values, "automatic"),
				isAborting(values, migrationId, step), flag(values, "sweep"), number(values, "startedAt"));
	}

	/**
	 * The line {@code aborted} has the id of the reversed migration instead of a flag,
	 * because an instance that does not know the line copies it into all later phases.
	 */
	private static boolean isAborting(Map<String, String> values, long migrationId, MigrationPhase step) {
		long aborted = values.containsKey("aborted") ? number(values, "aborted") : 0;
		return switch (step) {
			case CANCEL -> true;
			case SETTLE -> aborted != migrationId - 1;
			default -> aborted == migrationId;
		};
	}

	private static Layout layout(Map<String, String> values, String side) {
		Map<String, Integer> weights = weights(values, side + ".");
		String algorithm = values.get("continuum." + side);
		if (algorithm == null) {
			return new Layout(weights);
		}
		String hash = values.getOrDefault("hash." + side, "");
		return new Layout(weights, algorithm, hash.isEmpty() ? null : hash,
				values.getOrDefault("hash-tag." + side, ""));
	}

	private static Map<String, Integer> weights(Map<String, String> values, String prefix) {
		Map<String, Integer> weights = new LinkedHashMap<>();
		values.forEach((name, value) -> {
			if (name.startsWith(prefix)) {
				weights.put(name.substring(prefix.length()), weight(name, value));
			}
		});
		if (Phase.nodesWithKeys(weights).isEmpty()) {
			throw new IllegalArgumentException("at least one node must have a weight '" + prefix + "NODE' above 0");
		}
		return weights;
	}

	private static int weight(String name, String value) {
		if (!value.matches("[0-9]{1,7}") || Integer.parseInt(value) > NodeSettings.MAX_WEIGHT) {
			throw new IllegalArgumentException("'" + name + "' must be 0 to " + NodeSettings.MAX_WEIGHT);
		}
		return Integer.parseInt(value);
	}

	private static boolean flag(Map<String, String> values, String name) {
		return Boolean.parseBoolean(values.get(name));
	}

	private static long number(Map<String, String> values, String name) {
		String value = values.getOrDefault(name, "");
		Assert.isTrue(value.matches("[0-9]{1,16}"), () -> "'" + name + "' must be a number");
		return Long.parseLong(value);
	}

}

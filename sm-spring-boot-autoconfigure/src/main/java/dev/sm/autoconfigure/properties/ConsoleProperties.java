package dev.sm.autoconfigure.properties;

import java.util.regex.Pattern;

import dev.sm.internal.operations.diagnostics.PropertyChecks;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Web console for operators.
 *
 * @param enabled Whether to serve the console.
 * @param path Path of the console.
 * @param readOnly Whether the console only shows state. If not, operators can change
 * shards, jobs and migrations, retry or discard messages, and repair keys. Without Spring
 * Security, a read-only console shows no keys, values or payloads.
 * @param operatorRole Role that users need to see keys and their data, to operate the
 * console, and to write to endpoints. Requires Spring Security.
 */
public record ConsoleProperties(@DefaultValue("false") boolean enabled, @DefaultValue("/sm/console") String path,
		@DefaultValue("true") boolean readOnly, @DefaultValue("SM_OPERATOR") String operatorRole) {

	private static final Pattern PATH = Pattern.compile("(/[\\p{Alnum}._~-]+)+");

	public ConsoleProperties {
		PropertyChecks.require(PATH.matcher(path).matches(), "sm.console.path", path,
				"a path such as '/sm/console': with a leading slash, none at the end, of letters, digits, '.', '_', '~' and '-'");
		PropertyChecks.require(!operatorRole.isBlank(), "sm.console.operator-role", operatorRole, "the name of a role");
	}

}

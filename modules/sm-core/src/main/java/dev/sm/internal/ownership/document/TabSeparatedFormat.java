package dev.sm.internal.ownership.document;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import dev.sm.coordination.Keys;
import org.jspecify.annotations.Nullable;

/**
 * Text format of all documents: lines of fields that are separated by tabs, the first of
 * which starts with the version. Backslashes, tabs and line breaks are escaped.
 */
final class TabSeparatedFormat {

	static final String VERSION = "v1";

	private TabSeparatedFormat() {
	}

	static String line(Object... fields) {
		StringBuilder line = new StringBuilder(64);
		for (int i = 0; i < fields.length; i++) {
			line.append((i == 0) ? "" : "\t").append(escape(String.valueOf(fields[i])));
		}
		return line.toString();
	}

	/** The size of a field as it is written, in bytes. */
	static int bytes(String field) {
		return Keys.bytes(escape(field));
	}

	/**
	 * Encodes a value that may be absent. The prefix tells {@code ""} from {@code null}.
	 */
	static String optional(@Nullable Object value) {
		return (value == null) ? "" : "=" + value;
	}

	static @Nullable String readOptional(String field) {
		return field.isEmpty() ? null : field.substring(1);
	}

	static List<List<String>> read(String text) {
		List<List<String>> lines = new ArrayList<>();
		for (String line : text.split("\n", -1)) {
			List<String> fields = Arrays.asList(line.split("\t", -1));
			fields.replaceAll(TabSeparatedFormat::unescape);
			lines.add(fields);
		}
		String version = lines.get(0).get(0);
		if (!version.equals(VERSION)) {
			throw new CorruptDocumentException("version must be '" + VERSION + "' (was '"
					+ version.substring(0, Math.min(20, version.length())) + "')");
		}
		return lines;
	}

	private static String escape(String field) {
		return field.replace("\\", "\\\\").replace("\t", "\\t").replace("\n", "\\n").replace("\r", "\\r");
	}

	private static String unescape(String field) {
		if (field.indexOf('\\') < 0) {
			return field;
		}
		StringBuilder text = new StringBuilder();
		for (int i = 0; i < field.length(); i++) {
			char ch = field.charAt(i);
			if (ch == '\\' && i + 1 < field.length()) {
				i++;
				text.append(unescape(field.charAt(i)));
			}
			else {
				text.append(ch);
			}
		}
		return text.toString();
	}

	private static char unescape(char ch) {
		return switch (ch) {
			case 't' -> '\t';
			case 'n' -> '\n';
			case 'r' -> '\r';
			default -> ch;
		};
	}

}

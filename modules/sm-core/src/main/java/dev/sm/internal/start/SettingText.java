package dev.sm.internal.start;

/**
 * The text of a setting. A properties file keeps the spaces at the end of a line, where
 * nobody sees them, so spaces around a value count only inside double quotes.
 */
public final class SettingText {

	private SettingText() {
	}

	/**
	 * Returns the value that a text stands for. Quotes that protect no space are kept.
	 */
	public static String read(String written) {
		String text = written.strip();
		String inner = text.replaceFirst("^\"(.*)\"$", "$1");
		return write(inner).equals(text) ? inner : text;
	}

	/** Returns the text that stands for a value. */
	public static String write(String value) {
		return value.equals(value.strip()) ? value : '"' + value + '"';
	}

}

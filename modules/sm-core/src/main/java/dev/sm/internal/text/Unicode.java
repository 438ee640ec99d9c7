package dev.sm.internal.text;

/** Examines a text without a copy, because it may fill much of the heap. */
public final class Unicode {

	private Unicode() {
	}

	/**
	 * Whether a text has no half of a surrogate pair. UTF-8 would turn that into a
	 * question mark.
	 */
	public static boolean isWellFormed(String text) {
		int i = 0;
		while (i < text.length()) {
			int codePoint = text.codePointAt(i);
			if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
				return false;
			}
			i += Character.charCount(codePoint);
		}
		return true;
	}

}

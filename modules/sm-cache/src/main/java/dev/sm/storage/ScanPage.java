package dev.sm.storage;

import java.util.List;

/**
 * Page of keys.
 *
 * @param cursor the cursor of the next page, or {@link #END} after the last page
 * @param keys the keys; may be empty before the last page, and may repeat those of other
 * pages
 */
public record ScanPage(String cursor, List<byte[]> keys) {

	/** The cursor of the first page. */
	public static final String START = "";

	/** The cursor after the last page. */
	public static final String END = "";

	/**
	 * Returns whether there is another page.
	 * @return whether there are more pages
	 */
	public boolean more() {
		return !END.equals(this.cursor);
	}

}

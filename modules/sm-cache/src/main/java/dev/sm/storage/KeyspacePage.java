package dev.sm.storage;

import java.util.List;

/**
 * Page of everything that a node holds for a pool.
 *
 * @param cursor the cursor of the next page, or {@link ScanPage#END} after the last page
 * @param keys the keys with a value; they may repeat those of other pages
 * @param moved the marks of keys that have moved
 * @param staged the tokens of staged copies
 */
public record KeyspacePage(String cursor, List<byte[]> keys, List<KeyMove> moved, List<String> staged) {

	/**
	 * Returns whether there is another page.
	 * @return whether there are more pages
	 */
	public boolean more() {
		return !ScanPage.END.equals(this.cursor);
	}

}

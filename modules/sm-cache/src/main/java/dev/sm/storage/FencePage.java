package dev.sm.storage;

import java.util.List;

/**
 * Page of the epochs that a node has seen.
 *
 * @param cursor the cursor of the next page, or {@link ScanPage#END} after the last page
 * @param fences the highest epoch of each scope
 */
public record FencePage(String cursor, List<Fence> fences) {

	/**
	 * Returns whether there is another page.
	 * @return whether there are more pages
	 */
	public boolean more() {
		return !ScanPage.END.equals(this.cursor);
	}

}

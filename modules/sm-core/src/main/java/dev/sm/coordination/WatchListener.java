package dev.sm.coordination;

import java.util.List;

/**
 * Listener for changes below a prefix. Called by one thread at a time; must not block and
 * must not throw.
 */
public interface WatchListener {

	/**
	 * Called with the changes of one or more revisions, complete and in order.
	 * @param events the changes
	 * @param revision the revision up to which no change is missing now
	 */
	void onEvents(List<WatchEvent> events, long revision);

	/**
	 * Called when changes may have been missed and the watch has ended: list the prefix
	 * again and watch from the revision of that list.
	 * @param reason the reason, for messages
	 */
	void onGap(String reason);

}

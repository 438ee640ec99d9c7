package dev.sm.internal.ownership.state;

import org.jspecify.annotations.Nullable;

/**
 * Counter of the assigned epochs, as far as they are known.
 */
final class EpochCounter {

	private @Nullable Long last;

	private long revision;

	private long highest;

	/**
	 * Processes the key of the counter.
	 * @param last the last epoch, or {@code null} if there is none that can be read
	 * @param revision the revision of the key; 0 if it is absent
	 */
	void read(@Nullable Long last, long revision) {
		this.last = last;
		this.revision = revision;
		if (last != null) {
			seen(last);
		}
	}

	void seen(long epoch) {
		this.highest = Math.max(this.highest, epoch);
	}

	@Nullable Long last() {
		return this.last;
	}

	long revision() {
		return this.revision;
	}

	long highest() {
		return this.highest;
	}

}

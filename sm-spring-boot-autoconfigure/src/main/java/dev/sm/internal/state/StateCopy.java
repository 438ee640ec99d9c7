package dev.sm.internal.state;

import org.jspecify.annotations.Nullable;

/**
 * Copy of the state of a shard.
 *
 * @param state the bytes, or {@code null} if the owner had no state, which is a state too
 */
record StateCopy(Version version, @Nullable StateBuffer state) {

	/** The state of a shard that never had an owner. */
	static final StateCopy INITIAL = new StateCopy(new Version(0, true), null);

	/** The state that an owner left when it dropped the shard. */
	static StateCopy leftAt(long epoch, @Nullable StateBuffer state) {
		return new StateCopy(new Version(epoch, true), state);
	}

	long epoch() {
		return this.version.epoch();
	}

	/** Whether it has all changes of the owners up to an epoch. */
	boolean isCompleteAt(long epoch) {
		return !new Version(epoch, true).isNewerThan(this.version);
	}

	void delete() {
		if (this.state != null) {
			this.state.delete();
		}
	}

	/**
	 * Age of a copy.
	 *
	 * @param epoch the epoch of the owner whose state it is
	 * @param last whether that owner changed nothing afterwards; otherwise it is a
	 * snapshot
	 */
	record Version(long epoch, boolean last) {

		boolean isNewerThan(Version other) {
			return (this.epoch != other.epoch) ? this.epoch > other.epoch : this.last && !other.last;
		}

	}

}

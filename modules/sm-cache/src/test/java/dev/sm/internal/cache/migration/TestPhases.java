package dev.sm.internal.cache.migration;

import dev.sm.cache.MigrationMode;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.ManualPool;

/** The phases of a migration that moves all keys from the first node to the second. */
final class TestPhases {

	static final Phase BEFORE = Phase.stable(Phase.FIRST_ID, ManualPool.ON_FIRST);

	private TestPhases() {
	}

	/** Returns a phase of an active migration that an operator must end. */
	static Phase active(MigrationPhase step) {
		return begin(MigrationMode.ACTIVE, false).at(step);
	}

	/** Returns a phase of an active migration that ends by itself. */
	static Phase automatic(MigrationPhase step) {
		return begin(MigrationMode.ACTIVE, true).at(step);
	}

	static Phase passive(MigrationPhase step) {
		return begin(MigrationMode.PASSIVE, false).at(step);
	}

	private static Phase begin(MigrationMode mode, boolean automatic) {
		return BEFORE.begin(ManualPool.ON_FIRST, ManualPool.ON_SECOND, mode, automatic, 0);
	}

}

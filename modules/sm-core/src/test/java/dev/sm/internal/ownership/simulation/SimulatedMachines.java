package dev.sm.internal.ownership.simulation;

import java.util.function.LongSupplier;

import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.runtime.OwnershipStateMachine;

/**
 * Makes the machines that a simulation runs: those of production, unless a test plants a
 * fault.
 */
public interface SimulatedMachines {

	/** What production runs. */
	SimulatedMachines PRODUCTION = new SimulatedMachines() {
	};

	/** Handlers with nothing to prepare, for {@link Mutation#ANY_NUMBER_IS_MANY}. */
	SimulatedMachines UNPREPARED = new SimulatedMachines() {

		@Override
		public OwnershipStateMachine service(OwnershipSettings settings, ServiceSettings service, LongSupplier clock) {
			return new OwnershipStateMachine(settings, service, true, false, Offer.NONE, clock);
		}

	};

	/** Handlers whose shards are often busy, for many handler timeouts. */
	SimulatedMachines BUSY = new SimulatedMachines() {
	};

	/** A service that takes calls, with firewalls between its instances. */
	SimulatedMachines CALLED = new SimulatedMachines() {
	};

	default OwnershipStateMachine service(OwnershipSettings settings, ServiceSettings service, LongSupplier clock) {
		return new OwnershipStateMachine(settings, service, true, true, Offer.NONE, clock);
	}

	/** Whether instances end the session of one that is only paused. */
	default boolean takesPauseForCrash() {
		return false;
	}

	/**
	 * From when a renewal counts, by the instance's clock.
	 * @param sent when it was sent
	 * @param answered when it was answered
	 * @return when it was sent
	 */
	default long countedFrom(long sent, long answered) {
		return sent;
	}

	/**
	 * How long lists lag behind in what they say of registrations, at most: those of a
	 * replica, or of several reads taken for one.
	 * @return nanoseconds; 0 for a store that reads linearizably
	 */
	default long registrationsLag() {
		return 0;
	}

	/**
	 * Whether keys are so small that documents of a few shards have chunks.
	 * @param seed the seed of the simulation
	 * @return whether they are
	 */
	default boolean smallDocuments(long seed) {
		return seed % 4 == 0;
	}

	/**
	 * Whether the work of an instance takes time, so that it acts late on what it has
	 * decided. Renewals of its session do not wait for it.
	 * @param seed the seed of the simulation
	 * @return whether it does
	 */
	default boolean slowWork(long seed) {
		return seed % 5 == 3;
	}

}

package dev.sm.manager.runtime;

import dev.sm.membership.Incarnation;
import dev.sm.membership.MembershipListener;

/**
 * Listener that runs an action when this instance has a session.
 */
record FirstSessionListener(Runnable began) implements MembershipListener {

	@Override
	public void began(Incarnation incarnation) {
		this.began.run();
	}

	@Override
	public void ended(Incarnation incarnation, String reason) {
	}

}

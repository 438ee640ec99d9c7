package dev.sm.internal.ownership.runtime;

import dev.sm.internal.coordination.session.MembershipListener;
import dev.sm.internal.coordination.session.SessionValidity;

/**
 * Listener that runs an action when this instance has a session.
 */
record FirstSessionListener(Runnable began) implements MembershipListener {

	@Override
	public void began(SessionValidity incarnation) {
		this.began.run();
	}

	@Override
	public void ended(SessionValidity incarnation, String reason) {
	}

}

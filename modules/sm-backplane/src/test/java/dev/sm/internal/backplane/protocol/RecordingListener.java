package dev.sm.internal.backplane.protocol;

import java.util.ArrayList;
import java.util.List;

/** Notes what a machine passes on, as short texts in their order. */
final class RecordingListener implements BroadcastStateMachine.Listener {

	final List<String> events = new ArrayList<>();

	long lastGapUntil;

	@Override
	public void onMessage(Broadcast message) {
		this.events.add(message.topic() + " " + message.sequence());
	}

	@Override
	public void onGap(String topic, long until, String reason) {
		this.events.add((topic != null) ? "gap in " + topic : "gap");
		this.lastGapUntil = until;
	}

	@Override
	public void onSenderExit(String topic) {
		this.events.add("exit from " + topic);
	}

}

package dev.sm.internal.backplane;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.backplane.protocol.Broadcast;
import dev.sm.internal.backplane.protocol.BroadcastStateMachine;
import org.jspecify.annotations.Nullable;

/**
 * The subscribers of this instance, by their topics. Each gets only what was published
 * after it had subscribed. The {@link Backplane}'s lock guards it.
 */
final class Subscriptions implements BroadcastStateMachine.Listener {

	private final Map<String, List<Subscription>> byTopic = new HashMap<>();

	private final Gaps gaps;

	Subscriptions(Gaps gaps) {
		this.gaps = gaps;
	}

	void add(String topic, Subscriber subscriber, long nowNanos) {
		this.byTopic.computeIfAbsent(topic, (same) -> new ArrayList<>()).add(new Subscription(subscriber, nowNanos));
	}

	@Override
	public void onMessage(Broadcast message) {
		if (message.body().length == 0) {
			onGap(message.topic(), message.publishedAtNanos(),
					"a publisher does not know whether its transaction has committed");
			return;
		}
		for (Subscription subscription : this.byTopic.getOrDefault(message.topic(), List.of())) {
			if (message.publishedAtNanos() >= subscription.sinceNanos) {
				subscription.subscriber.onMessage(message);
			}
		}
	}

	@Override
	public void onGap(@Nullable String topic, long untilNanos, String reason) {
		for (String name : (topic != null) ? Set.of(topic) : this.byTopic.keySet()) {
			for (Subscription subscription : this.byTopic.getOrDefault(name, List.of())) {
				if (untilNanos >= subscription.sinceNanos) {
					this.gaps.record(name, reason);
					subscription.subscriber.onGap();
				}
			}
		}
	}

	@Override
	public void onJoin() {
		this.byTopic.values().forEach((all) -> all.forEach((subscription) -> subscription.subscriber.onJoin()));
	}

	@Override
	public void onSenderExit(String topic) {
		this.byTopic.getOrDefault(topic, List.of()).forEach((subscription) -> subscription.subscriber.onSenderExit());
	}

	/**
	 * Reports a gap after a pause, and lets all subscriptions begin again. The others'
	 * logs are then read from their start, which would otherwise repeat messages.
	 */
	void restart(long nowNanos) {
		onGap(null, nowNanos, "this instance was paused");
		this.byTopic.values().forEach((all) -> all.forEach((subscription) -> subscription.sinceNanos = nowNanos));
	}

	private static final class Subscription {

		private final Subscriber subscriber;

		private long sinceNanos;

		Subscription(Subscriber subscriber, long sinceNanos) {
			this.subscriber = subscriber;
			this.sinceNanos = sinceNanos;
		}

	}

}

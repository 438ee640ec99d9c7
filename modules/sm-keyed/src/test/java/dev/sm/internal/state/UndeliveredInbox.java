package dev.sm.internal.state;

import java.time.Clock;
import java.time.Duration;
import java.util.Map;

import dev.sm.internal.concurrent.ManualScheduler;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.ListeningShards;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.message.Inbox;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;

/** Gives an owner an inbox whose messages stay in the table, where a test counts them. */
public final class UndeliveredInbox implements MessageRuntime.Cluster {

	private UndeliveredInbox() {
	}

	public static Inbox<String> of(Owner owner) {
		ManualScheduler idle = new ManualScheduler();
		MessageRuntime runtime = new MessageRuntime(
				new MessageRuntime.Settings("orders", Duration.ofSeconds(1), null, Map.of()), idle,
				new UndeliveredInbox(), new ListeningShards());
		MessageRuntime.Resources resources = new MessageRuntime.Resources(
				new MessageTable(owner.fence, owner.monitor, Owner.SCHEMA, "orders"), new KeyTraffic(idle::nanoTime),
				Owner.MAPPER, Clock.systemUTC(), ObservationRegistry.NOOP, new DefaultListableBeanFactory());
		owner.messages = runtime;
		return runtime.inboxes(() -> resources).atLeastOnce("mails", String.class, (mail) -> {
		});
	}

	@Override
	public int shardCount() {
		return 1;
	}

	@Override
	public void participate() {
	}

	@Override
	public void notifyOwner(String shardId, String notice) {
	}

}

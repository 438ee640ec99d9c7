package dev.sm.internal.services.pushgateway;

import java.time.Duration;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;

import org.springframework.beans.factory.InitializingBean;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.event.EventListener;

/**
 * Elects the leader among the proxies: the instance that owns this handler's shard
 * changes the ring and runs the cleanup.
 */
@ShardHandler(PushgatewayShard.SERVICE)
public class PushgatewayShard implements InitializingBean {

	public static final String SERVICE = "sm-pushgateway";

	private final PushgatewayRingManager manager;

	private final Duration interval;

	public PushgatewayShard(PushgatewayRingManager manager, Duration interval) {
		this.manager = manager;
		this.interval = interval;
	}

	@Override
	public void afterPropertiesSet() {
		this.manager.start(this.interval);
	}

	@OnShardAdd
	void add(Shard shard) {
		this.manager.lead(shard);
	}

	@OnShardDrop
	void drop() {
		this.manager.lead(null);
	}

	/** Refreshes the gateways after a change in service discovery. */
	@EventListener
	void changed(HeartbeatEvent event) {
		this.manager.wakeUp();
	}

}

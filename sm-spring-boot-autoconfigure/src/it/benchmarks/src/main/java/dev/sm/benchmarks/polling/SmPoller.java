package dev.sm.benchmarks.polling;

import java.util.List;
import java.util.concurrent.TimeUnit;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;

@ShardHandler("poller")
class SmPoller {

	private final Devices devices;

	SmPoller(Devices devices) {
		this.devices = devices;
	}

	@ShardIds
	List<String> ids() {
		return this.devices.ids();
	}

	@ShardScheduled(fixedRate = 5, timeUnit = TimeUnit.SECONDS)
	void poll(Shard device) {
		this.devices.poll(device.id());
	}

}

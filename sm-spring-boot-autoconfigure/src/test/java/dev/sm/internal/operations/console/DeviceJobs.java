package dev.sm.internal.operations.console;

import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.ShardScheduled;

/** Two jobs for 10,000 devices, one of which does not respond. No job is ever due. */
@ShardHandler("devices")
class DeviceJobs {

	static final String JOB = "poll/<img src=x onerror=window.owned=1> 100%, a+b&c";

	static final String BROKEN = "z/<img src=x onerror=window.owned=1> 100%, a+b&c";

	final Set<String> polled = ConcurrentHashMap.newKeySet();

	@ShardIds
	List<String> devices() {
		return Stream.concat(IntStream.range(1, 10_000).mapToObj((number) -> "d" + number), Stream.of(BROKEN)).toList();
	}

	@ShardScheduled(name = JOB, fixedDelayString = "1d", initialDelayString = "1d")
	void poll(String device) throws SocketTimeoutException {
		if (device.equals(BROKEN)) {
			throw new SocketTimeoutException("password=secret");
		}
		this.polled.add(device);
	}

	@ShardScheduled(name = "invoices", fixedDelayString = "1d", initialDelayString = "1d")
	void invoices() {
	}

}

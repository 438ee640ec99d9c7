package dev.sm.docs;

// tag::application[]
import java.util.List;
import java.util.concurrent.TimeUnit;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.handler.ShardScheduled;
import dev.sm.shard.Shard;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

@SpringBootApplication
@ShardHandler
public class DeviceApplication {

	public static void main(String[] args) {
		SpringApplication.run(DeviceApplication.class, args);
	}

	@ShardIds // one shard for each device, such as the ids of a table's rows
	List<String> devices() {
		return List.of("boiler", "freezer", "oven");
	}

	@ShardScheduled(fixedDelay = 1, timeUnit = TimeUnit.SECONDS) // on the owner of each
																	// shard
	void poll(Shard device) {
		System.out.println("Polling the " + device.id());
	}

}
// end::application[]

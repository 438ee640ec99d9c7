package dev.sm.docs;

// tag::application[]
import java.util.List;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.handler.ShardScheduled;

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

	@ShardScheduled(fixedDelayString = "1s") // for each device, on its owner
	void poll(String device) {
		System.out.println("Polling the " + device);
	}

	@ShardScheduled(cron = "0 0 3 * * *") // no parameter: once among all instances
	void report() {
		System.out.println("Sending the report");
	}

}
// end::application[]

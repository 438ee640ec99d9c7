package dev.sm.hosts;

import java.util.List;
import java.util.stream.IntStream;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;

import org.springframework.context.annotation.Profile;

/**
 * The handler of docs/ownership.md. It prints when it would connect and disconnect, so that
 * the record outlasts a kill. All hosts share one kernel, and so the clock of these
 * lines.
 */
@Profile("connections")
@ShardHandler("connections")
class Connections {

	@ShardIds
	List<String> devices() {
		return IntStream.rangeClosed(1, 100).mapToObj((number) -> "c" + number).toList();
	}

	@OnShardAdd
	void add(String device) {
		System.out.println("connection add " + device + " " + System.nanoTime());
	}

	@OnShardDrop
	void drop(String device) {
		System.out.println("connection drop " + device + " " + System.nanoTime());
	}

}

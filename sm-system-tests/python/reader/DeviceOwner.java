package dev.sm.docs;

import dev.sm.call.ShardKey;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
class DeviceOwner {

	@GetMapping("/device")
	long process(@ShardKey(service = "devices") @RequestParam String id) {
		return ProcessHandle.current().pid();
	}

}

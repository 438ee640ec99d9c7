package dev.sm.docs;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Legacy {

	@GetMapping("/legacy/{user}/process")
	long process() {
		return ProcessHandle.current().pid();
	}

}

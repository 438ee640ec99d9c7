package dev.sm.architecture.plants.unguardedmethod.keyvalue;

import org.springframework.web.bind.annotation.GetMapping;

class Bad {

	@GetMapping("/bad")
	void get() {
	}

}

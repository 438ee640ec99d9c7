package com.example.rooms;

import java.security.Principal;

import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** Only for the page to show. Calls find the owner by themselves. */
@RestController
record PageController(ShardRouter router) {

	@GetMapping("/rooms/{room}")
	View view(@PathVariable String room, Principal player) {
		return new View(player.getName(), this.router.ownerOfKey(room).map(ShardOwner::participantId).orElse("nobody"));
	}

	record View(String player, String owner) {
	}

}

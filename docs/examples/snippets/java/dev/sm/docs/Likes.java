package dev.sm.docs;

import dev.sm.call.ShardKey;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

// tag::request[]
@RestController
class Likes {

	private final KeyedState<Integer> likes;

	Likes(KeyedStates states) {
		this.likes = states.durable("likes", Integer.class);
	}

	@PostMapping("/likes/{post}")
	Integer like(@ShardKey @PathVariable String post) {
		return this.likes.update(post, (count) -> (count != null) ? count + 1 : 1);
	}

}
// end::request[]

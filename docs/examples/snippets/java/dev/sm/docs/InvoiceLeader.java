package dev.sm.docs;

import java.util.Set;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.handler.ShardScheduled;
import dev.sm.routing.ShardRouter;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

// tag::leader[]
@ShardHandler
class InvoiceLeader {

	@ShardIds
	Set<String> one() {
		return Set.of("leader"); // one shard, so one owner: the leader
	}

	@ShardScheduled(cron = "0 0 3 * * *")
	void sendInvoices() {
		// runs at three, on one instance
	}

}
// end::leader[]

// tag::ask[]
@RestController
class LeaderController {

	private final ShardRouter router;

	LeaderController(ShardRouter router) {
		this.router = router;
	}

	@GetMapping("/leader")
	boolean isLeader() {
		return this.router.isOwner("leader");
	}

}
// end::ask[]

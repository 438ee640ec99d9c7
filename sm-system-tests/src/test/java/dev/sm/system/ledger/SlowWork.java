package dev.sm.system.ledger;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardManager;
import dev.sm.message.Delivery;
import dev.sm.message.InboxListener;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Attempt;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The part of the application with which {@link Slowdowns} keeps one instance busy. Its
 * listeners and its job run until they are released.
 */
@RestController
@RequestMapping("/slow")
class SlowWork {

	/** Hikari's default. */
	static final int POOL_SIZE = 10;

	private final AtomicInteger running = new AtomicInteger();

	private final String participant;

	private final ShardManager manager;

	private final ShardRouter router;

	private final Jobs jobs;

	private final ApplicationEventPublisher events;

	private final JdbcTemplate jdbc;

	private final Journal journal;

	private volatile CountDownLatch released = new CountDownLatch(0);

	SlowWork(@Value("${sm.participant.id:}") String participant, ShardManager manager, ShardRouter router, Jobs jobs,
			ApplicationEventPublisher events, JdbcTemplate jdbc, Journal journal) {
		this.participant = participant;
		this.manager = manager;
		this.router = router;
		this.jobs = jobs;
		this.events = events;
		this.jdbc = jdbc;
		this.journal = journal;
	}

	@PostMapping("/report")
	@Transactional(readOnly = true)
	void report() {
		this.jdbc.execute("select 1");
		Waits.sleep(7000);
	}

	/**
	 * Starts either an export or the job for each shard of this instance, so that each
	 * kind delays a move by itself.
	 */
	@PostMapping("/long-work")
	void startLongWork() {
		this.released = new CountDownLatch(1);
		List<Shard> shards = List.copyOf(this.manager.held());
		for (int i = 0; i < shards.size(); i++) {
			String shard = shards.get(i).id();
			if (i % 2 == 0) {
				this.events.publishEvent(new Export(Probes.keyIn(shard, "export", this.router)));
			}
			else {
				this.jobs.runNow("billing", shard);
			}
		}
	}

	@PostMapping("/newsletters")
	@Transactional
	void sendNewsletters() {
		this.released = new CountDownLatch(1);
		Stream.iterate(0, (number) -> number + 1)
			.map((number) -> "reader" + number)
			.filter(this.router::isOwner)
			.limit(POOL_SIZE + 2)
			.forEach((key) -> this.events.publishEvent(new Newsletter(key)));
	}

	@PostMapping("/release")
	void release() {
		this.released.countDown();
	}

	@PostMapping("/drain")
	void drain() {
		this.manager.drain(this.participant);
	}

	@PostMapping("/resume")
	void resume() {
		this.manager.resume(this.participant);
	}

	@GetMapping("/status")
	Status status() {
		return new Status(this.running.get(), this.manager.held().size(), this.manager.describe());
	}

	@InboxListener(name = "exports", key = "#event.key", transactional = false)
	void export(Export event, Delivery<Export> delivery) throws InterruptedException {
		this.journal.add(Attempt.of(delivery));
		awaitRelease();
	}

	@InboxListener(name = "newsletters", key = "#event.key", transactional = false)
	@Transactional
	void mail(Newsletter event, Delivery<Newsletter> delivery) throws InterruptedException {
		this.journal.add(Attempt.of(delivery));
		this.jdbc.execute("select 1");
		awaitRelease();
	}

	@ShardScheduled(name = "billing", cron = "0 0 3 29 2 *")
	void bill(Shard shard) throws InterruptedException {
		awaitRelease();
	}

	private void awaitRelease() throws InterruptedException {
		this.running.incrementAndGet();
		try {
			this.released.await();
		}
		finally {
			this.running.decrementAndGet();
		}
	}

	record Export(String key) {
	}

	record Newsletter(String key) {
	}

	/**
	 * What an instance knows.
	 *
	 * @param running how many of its listeners and runs wait for their release
	 * @param held how many shards it has
	 */
	record Status(int running, int held, ServiceDescription service) {
	}

}

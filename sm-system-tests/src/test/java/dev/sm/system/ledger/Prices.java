package dev.sm.system.ledger;

import java.util.List;

import dev.sm.backplane.Broadcasts;
import dev.sm.backplane.Topic;
import dev.sm.call.ShardKey;
import dev.sm.manager.ShardManager;
import dev.sm.message.InboxListener;
import dev.sm.shard.Shard;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Announcement;
import dev.sm.system.ledger.Event.Completion;
import dev.sm.system.ledger.Event.Eviction;
import dev.sm.system.ledger.Event.Gap;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Price;
import dev.sm.system.ledger.Event.PriceChange;
import dev.sm.system.ledger.Event.Quote;
import dev.sm.system.ledger.Event.Subscription;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;

import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Prices that each instance caches. One JPA transaction changes a price, evicts it and
 * broadcasts it. An amount is the time of its change, so it is unique and only rises.
 */
@RestController
@EnableCaching
@Import({ Prices.Catalog.class, Prices.Changes.class })
class Prices {

	/** A product that nobody evicts, so that its loads show whether the cache works. */
	static final String UNCHANGED = "water";

	private static final long PROCESS = ProcessHandle.current().pid();

	private final Catalog catalog;

	private final Changes changes;

	private final ApplicationEventPublisher events;

	private final Journal journal;

	Prices(Catalog catalog, Changes changes, ApplicationEventPublisher events, Journal journal) {
		this.catalog = catalog;
		this.changes = changes;
		this.events = events;
		this.journal = journal;
	}

	@Bean
	static CacheManager cacheManager() {
		return new CaffeineCacheManager();
	}

	@PostMapping("/prices/quote/{products}")
	void quote(@PathVariable List<String> products) {
		for (String product : products) {
			long begin = Journal.now();
			Price price = (begin % 2 == 0) ? this.catalog.find(product) : this.catalog.findWithSync(product);
			this.journal.add(new Quote(begin, PROCESS, product, price));
		}
	}

	@PostMapping("/prices/raise/{product}/{route}")
	void raise(@PathVariable String product, @PathVariable Route route) {
		long begin = Journal.now();
		this.catalog.evict("unused");
		this.journal.add(new Eviction(begin, Journal.now(), PROCESS));
		try {
			switch (route) {
				case DIRECT -> this.changes.raise(product);
				case KEYED, ROLLBACK -> this.changes.raiseAtOwner(product, route == Route.ROLLBACK);
				case LISTENER -> this.events.publishEvent(new Raise(product));
			}
		}
		catch (Accounts.DeclinedException ex) {
			// this rollback was asked for, and would only fill the log
		}
	}

	enum Route {

		DIRECT, KEYED, LISTENER, ROLLBACK

	}

	record Raise(String product) {
	}

	record Raised(String product, long amount) {
	}

	/** Uses Spring's annotations, and knows nothing of sm. */
	static class Catalog {

		private static final String LATEST = "select coalesce(max(amount), 0) from price where product = ?1";

		private final EntityManager entities;

		Catalog(EntityManagerFactory factory) {
			this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
		}

		@Cacheable("prices")
		Price find(String product) {
			return load(product);
		}

		@Cacheable(cacheNames = "prices", sync = true)
		Price findWithSync(String product) {
			return load(product);
		}

		private Price load(String product) {
			long begin = Journal.now();
			Number amount = (Number) this.entities.createNativeQuery(LATEST).setParameter(1, product).getSingleResult();
			// stands for work, so that evictions often arrive during a load
			Waits.sleep(30);
			return new Price(amount.longValue(), begin, Journal.now());
		}

		@CacheEvict(cacheNames = "prices", key = "#product")
		void save(String product, long amount) {
			this.entities.persist(new PriceEntity(amount, product));
		}

		@CacheEvict("prices")
		void evict(String product) {
		}

	}

	static class Changes {

		private final Catalog catalog;

		private final ShardManager manager;

		private final Journal journal;

		private final Topic<Raised> topic;

		Changes(Catalog catalog, Broadcasts broadcasts, ShardManager manager, Journal journal) {
			this.catalog = catalog;
			this.manager = manager;
			this.journal = journal;
			this.topic = broadcasts.topic("prices", Raised.class,
					(raised) -> journal
						.add(new Announcement(Journal.now(), PROCESS, raised.product(), raised.amount())),
					() -> journal.add(new Gap(Journal.now(), PROCESS)));
			journal.add(new Subscription(Journal.now(), PROCESS));
		}

		@Transactional
		void raiseAtOwner(@ShardKey String product, boolean rollBack) {
			raise(product);
			if (rollBack) {
				throw new Accounts.DeclinedException();
			}
		}

		@InboxListener(name = "raises", key = "#event.product")
		@Transactional
		void on(Raise event) {
			raise(event.product());
		}

		@Transactional
		void raise(String product) {
			Raised raised = new Raised(product, System.nanoTime());
			TransactionSynchronizationManager
				.registerSynchronization(new Witness(raised, List.copyOf(this.manager.held()), this.journal));
			this.catalog.save(product, raised.amount());
			this.topic.publish(raised);
			// stands for work, during which others can still load the former price
			Waits.sleep(30);
		}

	}

	/**
	 * Records a commit from inside, because no code of the application runs after that of
	 * a listener. Its default order puts it after sm's own callbacks.
	 *
	 * @param shards those that the instance held before the change
	 */
	private record Witness(Raised raised, List<Shard> shards, Journal journal) implements TransactionSynchronization {

		@Override
		public void beforeCommit(boolean readOnly) {
			this.journal.add(new PriceChange(Journal.now(), PROCESS, this.raised.product(), this.raised.amount()));
		}

		@Override
		public void afterCompletion(int status) {
			Outcome outcome = switch (status) {
				case STATUS_COMMITTED -> Outcome.CONFIRMED;
				case STATUS_ROLLED_BACK -> Outcome.DECLINED;
				default -> Outcome.OUTCOME_UNKNOWN;
			};
			this.journal.add(new Completion(Journal.now(), this.raised.product(), this.raised.amount(), outcome,
					this.shards.stream().anyMatch(Shard::held)));
		}

	}

}

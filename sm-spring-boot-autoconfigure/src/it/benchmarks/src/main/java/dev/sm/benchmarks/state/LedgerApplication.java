package dev.sm.benchmarks.state;

import java.util.HashMap;
import java.util.Map;

import dev.sm.call.ShardKey;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * An application with accounts, to each of which several writers post numbered entries.
 * It keeps each account twice, in a durable and in a write-behind state. An answer is the
 * writer's last entry in each of them. It also has a hot key, the {@link Chain}.
 */
@RestController
@EnableAutoConfiguration
@Import({ Jpa.class, Chain.class, BrokenConnections.class })
class LedgerApplication {

	/** One entry in so many is posted in a transaction, together with an entity. */
	static final int IN_TRANSACTION = 4;

	private final KeyedState<Account> durable;

	private final KeyedState<Account> writeBehind;

	private final TransactionTemplate transactions;

	private final EntityManager entities;

	private final ShardRouter router;

	LedgerApplication(KeyedStates states, TransactionTemplate transactions, EntityManagerFactory factory,
			ShardRouter router) {
		this.durable = states.durable("durable", Account.class);
		this.writeBehind = states.writeBehind("write-behind", Account.class);
		this.transactions = transactions;
		this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
		this.router = router;
	}

	public static void main(String[] args) {
		SpringApplication.run(LedgerApplication.class, args);
	}

	@PutMapping("/accounts/{id}/{writer}/{entry}")
	String post(@ShardKey @PathVariable String id, @PathVariable String writer, @PathVariable int entry) {
		if (entry % IN_TRANSACTION != 0) {
			return add(id, writer, entry, () -> {
			});
		}
		Runnable persist = () -> this.entities.persist(new Jpa.Posting(id + "/" + writer + "/" + entry));
		return this.transactions.execute((status) -> add(id, writer, entry, persist));
	}

	private String add(String id, String writer, int entry, Runnable ifNew) {
		Account durable = this.durable.update(id, (old) -> {
			if (Account.last(old, writer) == entry - 1) {
				ifNew.run();
			}
			return Account.with(old, writer, entry);
		});
		return answer(durable, this.writeBehind.update(id, (old) -> Account.with(old, writer, entry)), writer);
	}

	@GetMapping("/accounts/{id}/{writer}")
	String show(@ShardKey @PathVariable String id, @PathVariable String writer) {
		return answer(this.durable.get(id), this.writeBehind.get(id), writer);
	}

	private static String answer(@Nullable Account durable, @Nullable Account writeBehind, String writer) {
		return Account.last(durable, writer) + " " + Account.last(writeBehind, writer);
	}

	@GetMapping("/hot-owner")
	String hotOwner() {
		return this.router.ownerFor(Chain.KEY).orElseThrow().participantId();
	}

	@GetMapping("/shard-count")
	String shardCount() {
		return String.valueOf(this.router.fixedShards().orElse(0));
	}

	record Account(Map<String, Integer> lastEntries) {

		static int last(@Nullable Account account, String writer) {
			return (account != null) ? account.lastEntries().getOrDefault(writer, 0) : 0;
		}

		/** Takes only the next entry, so that a later one cannot hide a loss. */
		static @Nullable Account with(@Nullable Account account, String writer, int entry) {
			if (last(account, writer) != entry - 1) {
				return account;
			}
			Map<String, Integer> next = new HashMap<>((account != null) ? account.lastEntries() : Map.of());
			next.put(writer, entry);
			return new Account(next);
		}

	}

}

package dev.sm.system.caches;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import dev.sm.system.caches.Situation.Caller;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/**
 * An application with Boot's defaults for JPA, whose page needs a cached query. It names
 * no class of sm, so that it also runs without it.
 */
@RestController
@EnableCaching
@EnableAutoConfiguration
@Import(ReportApplication.Reports.class)
class ReportApplication {

	private final Reports reports;

	private final TransactionTemplate transactions;

	ReportApplication(Reports reports, TransactionTemplate transactions) {
		this.reports = reports;
		this.transactions = transactions;
	}

	public static void main(String[] args) {
		// a test that is killed cannot stop its instances
		ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> Runtime.getRuntime().halt(1));
		SpringApplication.run(ReportApplication.class, args);
	}

	@GetMapping("/report/{product}/{sync}/{caller}")
	String report(@PathVariable int product, @PathVariable boolean sync, @PathVariable Caller caller) {
		Supplier<Report> report = () -> sync ? this.reports.shared(product) : this.reports.unshared(product);
		Report found = switch (caller) {
			// Open-in-view does not reach another thread.
			case PLAIN -> CompletableFuture.supplyAsync(report, (task) -> new Thread(task).start()).join();
			case VIEW_BEFORE_QUERY -> report.get();
			case VIEW_AFTER_QUERY -> {
				this.reports.countProducts();
				yield report.get();
			}
			case TRANSACTION -> this.transactions.execute((status) -> report.get());
		};
		return found.text();
	}

	@GetMapping("/unrelated")
	String unrelated() {
		return this.reports.countProducts().toString();
	}

	@GetMapping("/evict/{product}")
	void evict(@PathVariable int product) {
		this.reports.evict(product);
	}

	@GetMapping("/loads")
	int loads() {
		return this.reports.takeLoads();
	}

	static class Reports {

		private final AtomicInteger loads = new AtomicInteger();

		@PersistenceContext
		private EntityManager entities;

		@Cacheable(cacheNames = "reports", sync = true)
		public Report shared(int product) {
			return load(product);
		}

		@Cacheable("reports")
		public Report unshared(int product) {
			return load(product);
		}

		@CacheEvict("reports")
		public void evict(int product) {
		}

		/** The row says how long its query takes. */
		private Report load(int product) {
			this.loads.incrementAndGet();
			long began = System.nanoTime();
			Object price = this.entities.createNativeQuery("select price from product, pg_sleep(seconds) where id = ?")
				.setParameter(1, product)
				.getSingleResult();
			return new Report((Integer) price, began, System.nanoTime());
		}

		public Object countProducts() {
			return this.entities.createNativeQuery("select count(*) from product").getSingleResult();
		}

		/** Returns the number of loads since the last call. */
		public int takeLoads() {
			return this.loads.getAndSet(0);
		}

	}

}

package dev.sm.internal.call;

import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sm.call.ShardKey;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.aop.Advisor;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.stereotype.Service;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.server.ResponseStatusException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** What a call does. Each test runs with the caller as the owner, and with another. */
@ParameterizedClass(name = "owner {0}")
@ValueSource(strings = { "a", "b" })
@Timeout(60)
class CallContractTests {

	private static final ThreadLocal<String> USER = new InheritableThreadLocal<>();

	private static final ThreadLocal<String> TRACE = new ThreadLocal<>();

	@RegisterExtension
	static final TwoInstances instances = new TwoInstances(Beans.class, Shop.class, Facts.class);

	@Parameter
	String owner;

	private Shop shop;

	private Facts atOwner;

	private String key;

	@BeforeEach
	void chooseKey() {
		this.shop = instances.get("a").getBean(Shop.class);
		this.atOwner = instances.get(this.owner).getBean(Facts.class);
		this.key = Instances.keyOwnedBy(instances.get(this.owner));
	}

	@Test
	void aMethodRunsAtTheOwnerWithItsShard() {
		assertThat(this.shop.where(this.key, null))
			.isEqualTo(this.owner + "/" + instances.get("a").getBean(ShardRouter.class).shardFor(this.key));
	}

	@Test
	void aNumberIsTheSameKeyAsItsText() {
		for (long id = 0; id < 20; id++) {
			assertThat(this.shop.whereNumber(id, null)).isEqualTo(this.shop.where(Long.toString(id), null));
		}
	}

	@Test
	void valuesAreCopiesOfTheirDeclaredTypes() {
		Item item = new Item(UUID.randomUUID(), new BigDecimal("1.10"),
				ZonedDateTime.parse("2026-03-01T10:00+01:00[Europe/Berlin]"), Optional.of(5L));
		List<Item> items = new ArrayList<>(List.of(item));
		assertThat(this.shop.doubled(this.key, items, 7)).containsExactly(Map.entry(7, List.of(item, item)));
		assertThat(items).hasSize(1);
	}

	@Test
	void aValueArrivesEqualOrIsRefused() {
		Signup signup = new Signup(null, LocalDateTime.parse("2026-03-01T10:00:59"),
				Map.of("price", new BigDecimal("19.90")));
		assertThat(this.shop.echo(this.key, signup)).isEqualTo(signup);
		assertThatExceptionOfType(IllegalArgumentException.class)
			.isThrownBy(() -> this.shop.echo(this.key, new Signup("secret", null, null)))
			.withMessageContaining("value.password");
		assertThat(this.shop.echo(this.key, null)).isNull();
	}

	@Test
	void theTraceArrivesAndNoOtherThreadLocalValueDoes() {
		USER.set("ada");
		TRACE.set("trace=7, ü\r\n");
		try {
			assertThat(this.shop.context(this.key)).containsExactly(null, "trace=7, ü\r\n");
		}
		finally {
			USER.remove();
			TRACE.remove();
		}
	}

	@Test
	void adviceWithAnOrderRunsAtTheCallerAndTheTransactionAtTheOwner() {
		assertThatExceptionOfType(SecurityException.class).isThrownBy(() -> this.shop.guarded(this.key));
		USER.set("ada");
		try {
			assertThat(this.shop.guarded(this.key)).as("in a transaction").isTrue();
		}
		finally {
			USER.remove();
		}
	}

	@Test
	void exceptionsKeepClassMessageCauseAndFields() {
		assertThatExceptionOfType(SoldOut.class).isThrownBy(() -> this.shop.fail(this.key, "own"))
			.withMessage("3 missing of tea")
			.withCauseInstanceOf(IOException.class)
			.satisfies((ex) -> assertThat(ex.lines).containsExactly(new Line("tea")))
			.withStackTraceContaining("exceptionsKeepClassMessageCauseAndFields");
		assertThatExceptionOfType(IOException.class).isThrownBy(() -> this.shop.fail(this.key, "checked"));
		assertThatExceptionOfType(ResponseStatusException.class).isThrownBy(() -> this.shop.fail(this.key, "status"))
			.withMessage("409 CONFLICT \"too late\"")
			.satisfies((ex) -> assertThat(ex.getBody().getDetail()).isEqualTo("too late"));
	}

	@Test
	void aKeyMayBeTheIdOfAShard() {
		assertThat(this.shop.ofShard(5, null)).isEqualTo("5");
	}

	/**
	 * An owner has stalled if it answers no call for a second, which can happen on a busy
	 * machine. The calls beyond the backlog are then rightly rejected.
	 */
	@Test
	@Tag("full")
	void aBurstBeyondTheLimitWaitsUnlessTheOwnerStalls() {
		this.atOwner.answer = CompletableFuture.completedFuture(new Line("tea"));
		// the first connection loads TLS, which would otherwise look like a stall
		this.shop.later(this.key).join();
		long startNanos = System.nanoTime();
		List<CompletableFuture<Void>> checks = IntStream.range(0, 500)
			.mapToObj((i) -> this.shop.later(this.key).<Void>handle((line, failure) -> {
				if (failure == null) {
					assertThat(line).isEqualTo(new Line("tea"));
				}
				else {
					assertThat(failure).hasMessageContaining("are waiting already");
					assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).as("the time until a rejection")
						.isGreaterThanOrEqualTo(Duration.ofSeconds(1));
				}
				return null;
			}))
			.toList();
		checks.forEach(CompletableFuture::join);
	}

	@Test
	@Tag("full")
	void aFluxHasBackpressureAndCancellation() {
		this.atOwner.requested.set(0);
		this.atOwner.cancelled.set(false);
		List<Long> received = new CopyOnWriteArrayList<>();
		Disposable subscription = this.shop.endless(this.key).concatMap((element) -> {
			received.add(element);
			return (element < 9) ? Mono.empty() : Mono.never();
		}).subscribe();
		await().until(() -> received.size() == 10);
		subscription.dispose();
		await().untilTrue(this.atOwner.cancelled);
		assertThat(this.atOwner.requested.get()).isLessThan(200);
	}

	@Test
	@Tag("full")
	void streamsTakeNoThreadsOfTheirOwn() {
		AtomicInteger open = new AtomicInteger();
		List<Disposable> streams = new ArrayList<>();
		for (int i = 1; i <= 300; i++) {
			streams.add(this.shop.quiet(this.key).subscribe((first) -> open.incrementAndGet()));
			await().pollInterval(Duration.ofMillis(1)).until(() -> open.get() == streams.size());
		}
		assertThat(Thread.getAllStackTraces().keySet()).filteredOn((each) -> each.getName().equals("sm-call"))
			.hasSizeLessThan(300);
		streams.forEach(Disposable::dispose);
	}

	@Test
	void eachCallIsTimedByMethodAndOutcome() {
		this.shop.where(this.key, null);
		assertThatExceptionOfType(IOException.class).isThrownBy(() -> this.shop.fail(this.key, "checked"));
		MeterRegistry meters = instances.get("a").getBean(MeterRegistry.class);
		assertThat(meters.get("sm.call").tags("method", "shop.where", "outcome", "success").timer().count())
			.isPositive();
		assertThat(meters.get("sm.call").tags("method", "shop.fail", "outcome", "exception").timers()).isNotEmpty();
	}

	record Item(UUID id, BigDecimal price, ZonedDateTime at, Optional<Long> stock) {
	}

	record Signup(@JsonIgnore String password, @JsonFormat(pattern = "yyyy-MM-dd HH:mm") LocalDateTime at,
			Map<String, Object> extras) {
	}

	record Line(String text) {
	}

	/** Has no constructor that a copy could be made with. */
	@SuppressWarnings("serial")
	static final class SoldOut extends RuntimeException {

		final List<Line> lines;

		SoldOut(int missing, Line line) {
			super(missing + " missing of " + line.text(), new IOException("the cause"));
			this.lines = List.of(line);
		}

	}

	static class Facts {

		final AtomicLong requested = new AtomicLong();

		final AtomicBoolean cancelled = new AtomicBoolean();

		volatile CompletableFuture<Line> answer;

	}

	@Service("shop")
	static class Shop {

		private final String instance;

		private final Facts facts;

		Shop(Environment environment, Facts facts) {
			this.instance = environment.getProperty("sm.participant.id");
			this.facts = facts;
		}

		String where(@ShardKey String key, Shard shard) {
			return this.instance + "/" + shard.id();
		}

		String whereNumber(@ShardKey long key, Shard shard) {
			return this.instance + "/" + shard.id();
		}

		String ofShard(@ShardKey(shardId = true) int id, Shard shard) {
			return shard.id();
		}

		Map<Integer, List<Item>> doubled(@ShardKey String key, List<Item> items, int name) {
			items.add(items.get(0));
			return Map.of(name, items);
		}

		Signup echo(@ShardKey String key, Signup signup) {
			return signup;
		}

		String[] context(@ShardKey String key) {
			return new String[] { USER.get(), TRACE.get() };
		}

		@Transactional
		boolean guarded(@ShardKey String key) {
			return TransactionSynchronizationManager.isActualTransactionActive();
		}

		void fail(@ShardKey String key, String how) throws IOException {
			switch (how) {
				case "own" -> throw new SoldOut(3, new Line("tea"));
				case "status" -> throw new ResponseStatusException(HttpStatus.CONFLICT, "too late");
				default -> throw new IOException("checked");
			}
		}

		CompletableFuture<Line> later(@ShardKey String key) {
			return this.facts.answer;
		}

		Flux<Long> endless(@ShardKey String key) {
			return Flux.<Long>generate((sink) -> sink.next(this.facts.requested.getAndIncrement()))
				.doOnCancel(() -> this.facts.cancelled.set(true));
		}

		Flux<String> quiet(@ShardKey String key) {
			return Flux.just("first").concatWith(Flux.never());
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement
	static class Beans {

		@Bean
		PlatformTransactionManager transactionManager() {
			DataSource database = new DriverManagerDataSource("jdbc:h2:mem:");
			return new DataSourceTransactionManager(database);
		}

		/** Has the order of Spring Security's {@code @PreAuthorize}. */
		@Bean
		@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
		static Advisor security() {
			NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) (call) -> {
				if (USER.get() == null) {
					throw new SecurityException("nobody is logged in");
				}
				return call.proceed();
			});
			advisor.setMappedName("guarded");
			advisor.setOrder(200);
			return advisor;
		}

		@Bean
		MeterRegistry meters() {
			return new SimpleMeterRegistry();
		}

		@Bean
		ObservationRegistry observations(MeterRegistry meters) {
			ObservationRegistry registry = ObservationRegistry.create();
			registry.observationConfig()
				.observationHandler(DefaultMeterObservationHandler.builder(meters).build())
				.observationHandler(new Propagation());
			return registry;
		}

	}

	/** Carries a value as Micrometer's handlers carry a trace. */
	@SuppressWarnings("unchecked")
	static final class Propagation implements ObservationHandler<Observation.Context> {

		@Override
		public boolean supportsContext(Observation.Context context) {
			return true;
		}

		@Override
		public void onStart(Observation.Context context) {
			if (context instanceof SenderContext<?> && TRACE.get() != null) {
				SenderContext<Object> sender = (SenderContext<Object>) context;
				sender.getSetter().set(sender.getCarrier(), "baggage", TRACE.get());
			}
			if (context instanceof ReceiverContext<?>) {
				ReceiverContext<Object> receiver = (ReceiverContext<Object>) context;
				TRACE.set(receiver.getGetter().get(receiver.getCarrier(), "baggage"));
			}
		}

	}

}

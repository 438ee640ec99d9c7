package dev.sm.internal.call;

import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import io.micrometer.context.ThreadLocalAccessor;
import jakarta.validation.ConstraintViolation;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Validation;
import jakarta.validation.constraints.Positive;
import org.aopalliance.intercept.MethodInterceptor;
import org.hibernate.validator.messageinterpolation.ParameterMessageInterpolator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

import org.springframework.aop.Advisor;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.resilience.InvocationRejectedException;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.stereotype.Service;
import org.springframework.util.Assert;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The user, other thread-local values and advice, on both sides of a call. */
@ParameterizedClass(name = "owner {0}")
@ValueSource(strings = { "a", "b" })
@Timeout(60)
@Tag("full")
class CallContextTests {

	private static final ThreadLocal<Tenant> TENANT = new ThreadLocal<>();

	@RegisterExtension
	static final TwoInstances instances = new TwoInstances(Beans.class, Bank.class, Tenants.class);

	@Parameter
	String owner;

	private Bank bank;

	private String key;

	@BeforeEach
	void chooseKey() {
		this.bank = instances.get("a").getBean(Bank.class);
		this.key = Instances.keyOwnedBy(instances.get(this.owner));
		Bank.RUNS.clear();
		Bank.CALLS.set(0);
	}

	@AfterEach
	void logOut() {
		SecurityContextHolder.clearContext();
		TENANT.remove();
	}

	private static void logIn(Authentication user) {
		SecurityContextHolder.getContext().setAuthentication(user);
	}

	@Test
	void theNameTheAuthoritiesAndTheKindOfLoginArrive() {
		List<GrantedAuthority> many = AuthorityUtils
			.createAuthorityList(IntStream.range(0, 2000).mapToObj((i) -> "GROUP_" + i).toList());
		logIn(new TestingAuthenticationToken("Zoë\r\n", "password", many));
		assertThat(this.bank.who(this.key)).startsWith("Zoë\r\n " + many + " UsernamePasswordAuthenticationToken");
		logIn(new AnonymousAuthenticationToken("key", "nobody", many));
		assertThat(this.bank.who(this.key)).contains("AnonymousAuthenticationToken");
		logIn(new RememberMeAuthenticationToken("key", "ada", many));
		assertThat(this.bank.who(this.key)).contains("RememberMeAuthenticationToken");
		logIn(UsernamePasswordAuthenticationToken.unauthenticated("ada", "wrong"));
		assertThat(this.bank.who(this.key)).startsWith("no user");
	}

	@Test
	void theUserOfASubscriberArrivesInReactorsContext() {
		Context ada = ReactiveSecurityContextHolder
			.withAuthentication(new TestingAuthenticationToken("ada", "", "ADMIN"));
		assertThat(this.bank.name(this.key).contextWrite(ada).block()).isEqualTo("ada");
		assertThat(this.bank.names(this.key).contextWrite(ada).blockLast()).isEqualTo("ada");
		assertThat(this.bank.name(this.key).block()).isNull();
	}

	@Test
	void theValueOfAnAccessorArrives() {
		TENANT.set(new Tenant("acme"));
		assertThat(this.bank.who(this.key)).contains("Tenant[name=acme]");
		assertThat(this.bank.whoLater(this.key).blockLast()).contains("Tenant[name=acme]");
	}

	@Test
	void nothingStaysOnTheThread() {
		for (int i = 0; i < 10; i++) {
			this.bank.leaveTraces(this.key);
			assertThat(this.bank.who(this.key)).isEqualTo("no user null null");
		}
	}

	@Test
	void violationsAreFoundAtTheCaller() {
		assertThatExceptionOfType(ConstraintViolationException.class).isThrownBy(() -> this.bank.pay(this.key, -1))
			.satisfies((ex) -> assertThat(ex.getConstraintViolations()).singleElement()
				.isInstanceOf(ConstraintViolation.class));
		assertThatExceptionOfType(ConstraintViolationException.class).isThrownBy(() -> this.bank.unkeyed(-1));
	}

	@Test
	void violationsThatTheOwnerFindsArriveAndNoGetterOfTheirBeanRuns() {
		assertThatExceptionOfType(ConstraintViolationException.class).isThrownBy(() -> this.bank.forward(this.key, -1))
			.satisfies((ex) -> assertThat(ex.getConstraintViolations())
				.extracting((each) -> each.getPropertyPath() + " " + each.getMessage() + ": " + each.getInvalidValue())
				.containsExactly("unkeyed.amount must be greater than 0: -1"));
		assertThat(Bank.RUNS).isEmpty();
	}

	@Test
	void retriesAreMadeAtTheOwner() {
		this.bank.pay(this.key, 1);
		assertThat(Bank.RUNS).hasSize(3).containsOnly(Bank.RUNS.get(0));
		assertThat(Bank.CALLS).hasValue(1);
		Bank.RUNS.clear();
		this.bank.unkeyed(1);
		assertThat(Bank.RUNS).hasSize(3).containsOnly(Thread.currentThread());
	}

	@Test
	void aConcurrencyLimitCountsTheCallsOfAllInstances() {
		CompletableFuture<Boolean> entered = new CompletableFuture<>();
		CompletableFuture<Boolean> released = new CompletableFuture<>();
		Bank.WHILE_ALONE.add(() -> {
			entered.complete(true);
			released.join();
		});
		CompletableFuture<Void> first = CompletableFuture.runAsync(() -> this.bank.alone(this.key));
		entered.join();
		try {
			assertThatExceptionOfType(InvocationRejectedException.class)
				.isThrownBy(() -> instances.get("b").getBean(Bank.class).alone(this.key));
		}
		finally {
			released.complete(true);
		}
		first.join();
	}

	record Tenant(String name) {
	}

	static class Tenants implements ThreadLocalAccessor<Tenant> {

		@Override
		public Object key() {
			return "tenant";
		}

		@Override
		public Tenant getValue() {
			return TENANT.get();
		}

		@Override
		public void setValue(Tenant tenant) {
			TENANT.set(tenant);
		}

		@Override
		public void setValue() {
			TENANT.remove();
		}

	}

	@Service("bank")
	@Validated
	static class Bank {

		static final List<Thread> RUNS = new CopyOnWriteArrayList<>();

		static final AtomicInteger CALLS = new AtomicInteger();

		static final Queue<Runnable> WHILE_ALONE = new ConcurrentLinkedQueue<>();

		public String who(@ShardKey String key) {
			Authentication user = SecurityContextHolder.getContext().getAuthentication();
			return ((user != null)
					? user.getName() + " " + user.getAuthorities() + " " + user.getClass().getSimpleName() : "no user")
					+ " " + TENANT.get() + " " + MDC.get("order");
		}

		@Autowired
		@Lazy
		private Bank self;

		public int getTotal() {
			RUNS.add(Thread.currentThread());
			return 0;
		}

		public void forward(@ShardKey String key, int amount) {
			this.self.unkeyed(amount);
		}

		public Flux<String> whoLater(@ShardKey String key) {
			return Flux.defer(() -> Flux.just(who(key)));
		}

		public Mono<String> name(@ShardKey String key) {
			return ReactiveSecurityContextHolder.getContext().map((context) -> context.getAuthentication().getName());
		}

		public Flux<String> names(@ShardKey String key) {
			return name(key).flux();
		}

		public void leaveTraces(@ShardKey String key) {
			logIn(new TestingAuthenticationToken("admin", "", "ADMIN"));
			TENANT.set(new Tenant("globex"));
			MDC.put("order", "17");
		}

		@Retryable(delay = 1)
		public void pay(@ShardKey String key, @Positive int amount) {
			unkeyed(amount);
		}

		@Retryable(delay = 1)
		public void unkeyed(@Positive int amount) {
			RUNS.add(Thread.currentThread());
			Assert.state(RUNS.size() > 2, "busy");
		}

		@ConcurrencyLimit(limit = 1, policy = ConcurrencyLimit.ThrottlePolicy.REJECT)
		public void alone(@ShardKey String key) {
			Optional.ofNullable(WHILE_ALONE.poll()).ifPresent(Runnable::run);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableResilientMethods
	static class Beans {

		@Bean
		static MethodValidationPostProcessor validation() {
			MethodValidationPostProcessor validation = new MethodValidationPostProcessor();
			validation.setValidatorFactory(Validation.byDefaultProvider()
				.configure()
				.messageInterpolator(new ParameterMessageInterpolator())
				.buildValidatorFactory());
			return validation;
		}

		/** Has an order, so it runs at the caller. */
		@Bean
		@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
		static Advisor counter() {
			NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) (call) -> {
				Bank.CALLS.incrementAndGet();
				return call.proceed();
			});
			advisor.setMappedName("pay");
			advisor.setOrder(1000);
			return advisor;
		}

	}

}

package dev.sm.autoconfigure;

import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

import dev.sm.internal.job.InvalidJobException;
import dev.sm.internal.job.JobMethod;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.job.JobStatus;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import org.aopalliance.intercept.MethodInterceptor;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.ProxyFactoryBean;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Scope;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.OverridingClassLoader;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

/** Each {@link ShardScheduled} method either runs, or fails the start. */
class JobDeclarationTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.service=" + UUID.randomUUID(), "sm.shards.count=1");

	static Stream<Arguments> mistakes() {
		return Stream.of(arguments(NoSchedule.class, "exactly one of"), arguments(BadCron.class, "6 fields"),
				arguments(NoConcurrency.class, "'concurrency' must be 1 or more"),
				arguments(OtherParameter.class, "must take a Shard or its id"),
				arguments(SingleWithShardSchedule.class, "needs a parameter"), arguments(Prototype.class, "singleton"),
				arguments(Asynchronous.class, "remove @Async"), arguments(Twice.class, "remove @Scheduled"),
				arguments(Overloaded.class, "give each its own 'name'"));
	}

	@ParameterizedTest
	@MethodSource("mistakes")
	void mistakeIsToldWithItsMethod(Class<?> bean, String message) {
		assertThatExceptionOfType(InvalidJobException.class)
			.isThrownBy(() -> find(new AnnotationConfigApplicationContext(bean)))
			.withMessageContainingAll(bean.getName() + ".run", message);
	}

	@Test
	void methodThatBypassesItsProxyIsRefused() {
		GenericApplicationContext context = new GenericApplicationContext();
		context.getBeanFactory().registerSingleton("bean", new ProxyFactory(new Hidden()).getProxy());
		context.refresh();
		assertThatExceptionOfType(InvalidJobException.class).isThrownBy(() -> find(context))
			.withMessageContaining("must not be private, since the bean is proxied");
	}

	// https://github.com/apache/shardingsphere-elasticjob/issues/2012
	@Test
	void jobOfAGeneratedClassHasTheNameOfItsBean() {
		interface Task {

			@ShardScheduled(fixedDelay = 1)
			void run();

		}
		GenericApplicationContext context = new GenericApplicationContext();
		context.registerBean("lambda", Task.class, () -> () -> {
		});
		context.registerBean("proxy", Task.class, () -> (Task) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { Task.class }, (proxy, method, arguments) -> method.invoke(this, arguments)));
		context.refresh();
		assertThat(find(context)).extracting(JobMethod::name).containsExactly("lambda.run", "proxy.run");
	}

	@Test
	void beansOfOneClassAreNamedApart() {
		GenericApplicationContext context = new GenericApplicationContext();
		context.registerBean("north", Hidden.class);
		context.registerBean("south", Hidden.class, (definition) -> definition.setLazyInit(true));
		context.refresh();
		assertThat(find(context)).extracting(JobMethod::name).containsExactly("north.run", "south.run");
	}

	@Test
	void jobOfAFactoryBeanIsFound() {
		assertThat(find(new AnnotationConfigApplicationContext(Tokens.class))).extracting(JobMethod::name)
			.containsExactly("Tokens.renew");
	}

	// https://github.com/spring-attic/spring-batch-admin-samples/issues/2
	@Test
	void jobThatTheInterfaceOfAProductHidesIsRefused() {
		GenericApplicationContext context = proxied(new Worker(), false);
		context.refresh();
		assertThatExceptionOfType(InvalidJobException.class).isThrownBy(() -> find(context))
			.withMessageContaining("must be on an interface");
	}

	@Test
	void proxyAndItsTargetAreOneJob() {
		Worker target = new Worker();
		GenericApplicationContext context = proxied(target, true);
		context.registerBean("target", Worker.class, () -> target);
		context.refresh();
		assertThat(find(context)).extracting(JobMethod::name).containsExactly("Worker.run");
	}

	private static GenericApplicationContext proxied(Worker target, boolean subclass) {
		ProxyFactoryBean factory = new ProxyFactoryBean();
		factory.setTarget(target);
		factory.setProxyTargetClass(subclass);
		factory.setInterfaces(IntSupplier.class);
		GenericApplicationContext context = new GenericApplicationContext();
		context.registerBean("proxy", ProxyFactoryBean.class, () -> factory);
		context.registerBean("user", Object.class, (definition) -> definition.setDependsOn("proxy"));
		return context;
	}

	private static List<JobMethod> find(GenericApplicationContext context) {
		try (context) {
			return new JobRuntime(null, TestSettings.participant("/sm", "p1"), null, null, true)
				.find(List.of(context.getBeanFactory()), "test");
		}
	}

	@Test
	void jobsRunThroughProxiesInParentsAndWithAnyNameByAClockThatStandsStill() {
		AtomicBoolean advised = new AtomicBoolean();
		ProxyFactory proxy = new ProxyFactory(new Named());
		proxy.addAdvice((MethodInterceptor) (call) -> {
			advised.compareAndSet(false, call.getMethod().getName().equals("run"));
			return call.proceed();
		});
		String name = "a/b c\t\uD83D".repeat(200);
		this.runner.withParent(new AnnotationConfigApplicationContext(Hidden.class))
			.withBean("named", Object.class, proxy::getProxy)
			.withBean(Clock.class, () -> Clock.fixed(Instant.EPOCH, ZoneOffset.UTC))
			.withPropertyValues("job.name=" + name)
			.run((context) -> {
				Jobs jobs = context.getBean(Jobs.class);
				Awaitility.await()
					.until(() -> jobs.status().stream().allMatch((job) -> Instant.EPOCH.equals(job.lastSuccess())));
				assertThat(jobs.status()).extracting(JobStatus::job).containsExactly("Hidden.run", name);
				assertThat(advised).isTrue();
			});
	}

	@Test
	void numberedShardsAreNoUuids() {
		this.runner.withBean(ByUuid.class)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("takes a UUID"));
	}

	@Test
	void classThatNamesAnAbsentLibraryIsSkipped() throws Exception {
		withoutLibrary(Adapter.class).run((context) -> assertThat(context).hasNotFailed());
	}

	private ApplicationContextRunner withoutLibrary(Class<?> bean) throws ClassNotFoundException {
		Class<?> type = new OverridingClassLoader(getClass().getClassLoader()) {
			@Override
			protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
				if (name.equals(Library.class.getName())) {
					throw new ClassNotFoundException(name);
				}
				return name.startsWith(JobDeclarationTests.class.getName()) ? super.loadClass(name, resolve)
						: getParent().loadClass(name);
			}
		}.loadClass(bean.getName());
		RootBeanDefinition lazy = new RootBeanDefinition();
		lazy.setTargetType(type);
		lazy.setLazyInit(true);
		return this.runner
			.withInitializer((context) -> ((BeanDefinitionRegistry) context).registerBeanDefinition("adapter", lazy));
	}

	static class Library {

	}

	static class Adapter {

		void use(Library library) {
		}

	}

	static class Hidden {

		@ShardScheduled(fixedDelay = 10)
		private void run() {
		}

	}

	static class Worker implements IntSupplier {

		@Override
		public int getAsInt() {
			return 0;
		}

		@ShardScheduled(fixedDelay = 10)
		void run() {
		}

	}

	static class Tokens implements FactoryBean<String> {

		@Override
		public String getObject() {
			return "token";
		}

		@Override
		public Class<?> getObjectType() {
			return String.class;
		}

		@ShardScheduled(fixedDelay = 10)
		void renew() {
		}

	}

	static class Named {

		@ShardScheduled(name = "${job.name}", initialDelay = 1)
		void run() {
		}

	}

	static class ByUuid {

		@ShardScheduled(fixedDelay = 10)
		void run(UUID id) {
		}

	}

	static class NoSchedule {

		@ShardScheduled
		void run() {
		}

	}

	static class BadCron {

		@ShardScheduled(cron = "0 3 * * *")
		void run() {
		}

	}

	static class NoConcurrency {

		@ShardScheduled(fixedDelay = 10, concurrencyString = "0")
		void run(String id) {
		}

	}

	static class OtherParameter {

		@ShardScheduled(fixedDelay = 10)
		void run(Instant time) {
		}

	}

	static class SingleWithShardSchedule {

		@ShardScheduled(shardSchedule = "task()")
		void run() {
		}

	}

	@Scope("prototype")
	static class Prototype {

		@ShardScheduled(fixedDelay = 10)
		void run() {
		}

	}

	static class Asynchronous {

		@Async
		@ShardScheduled(fixedDelay = 10)
		void run() {
		}

	}

	static class Twice {

		@Scheduled(fixedDelay = 10)
		@Scheduled(fixedDelay = 20)
		@ShardScheduled(fixedDelay = 10)
		void run() {
		}

	}

	static class Overloaded {

		@ShardScheduled(fixedDelay = 10)
		void run() {
		}

		@ShardScheduled(fixedDelay = 10)
		void run(String id) {
		}

	}

}

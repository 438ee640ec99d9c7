package dev.sm.autoconfigure;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

import javax.sql.DataSource;

import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;

import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.scheduling.annotation.Async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** The start fails for what is unsafe, and not for what is unused. */
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class StartChecksTests {

	private static final String POOL = "sm.cache.pools.My_Pool.";

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withInitializer(
				(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
		.withPropertyValues("sm.service=" + UUID.randomUUID());

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			sm.coordination.raft.http.enabled=true sm.coordination.raft.http.token=${UNSET} | whose variable is set
			sm.coordination.etcd.endpoints= ~allow-private-nodes=true | endpoints' is empty
			sm.coordination.etcd.ssl.bundle=a ~allow-private-nodes=true | do not use TLS
			~nodes.n.url=redis://127.0.0.1:1 ~nodes.n.ssl.bundle=a | does not use TLS
			""")
	void contradictingPropertiesFail(String properties, String message) {
		fails(with(properties).withBean(SslBundles.class,
				() -> new DefaultSslBundleRegistry("a", SslBundle.systemDefault())), message);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			sm.pushgateway.enabled=true | cloud.gateway | not on the class path
			sm.console.operator-role=ADMIN | security | Spring Security is missing
			""")
	void aMissingLibraryFails(String property, String hidden, String message) {
		fails(with(property).withClassLoader(new FilteredClassLoader("org.springframework." + hidden)), message);
	}

	@Test
	void settingsThatTheHandlerCannotHonourFail() {
		fails(with("sm.shards.count=8").withBean(Named.class), "a @ShardIds method names the shards");
		fails(with("sm.shards.services.a.count=8").withBean(NamedOfA.class), "a @ShardIds method names the shards");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			Stray | must have @ShardHandler
			AnnotatedTwice | on both its class and its @Bean method
			Prototype | must be a singleton
			Asynchronous | must not be @Async
			OnlyTakes | in a KeyedState
			OnlyLeaves | in a KeyedState
			Uuids | fixed shards are numbered
			HiddenIds | the declared type of the bean hides
			JobFactory | is a @Bean method
			Zone | has no effect without 'cron'
			Concurrent | never overlap
			ConcurrentTwice | must not have both
			Negative | must not be negative
			Misspelt | must use one of
			UnknownBean | no such bean
			Deferred | nobody runs
			ReactiveDrop | (was Mono)
			UnknownMethod | no such public method
			Rows | returns rows
			Computed | was the expression
			OtherIds | Take a UUID
			""")
	void aMisplacedAnnotationIsExplained(String bean, String message, CapturedOutput output) throws Exception {
		assertThat(FailedStart.of(output, Class.forName(getClass().getName() + "$" + bean),
				"--spring.main.lazy-initialization=true"))
			.startsWith("APPLICATION FAILED TO START")
			.contains(message);
	}

	@Test
	void bootThreeFailsUnlessSmIsOff() {
		assertThatException().isThrownBy(() -> BootVersionCheck.check("3.5.16", new MockEnvironment()))
			.withMessageContainingAll("Spring Boot 4.0", "3.5.16");
		BootVersionCheck.check("3.5.16", new MockEnvironment().withProperty("sm.enabled", "false"));
		assertThat(new SpringApplication().getInitializers()).hasAtLeastOneElementOfType(BootVersionCheck.class);
	}

	@Test
	void aModuleThatGradleHasLeftAtBootThreeFails(@TempDir Path folder) throws IOException {
		Path jar = folder.resolve("spring-web.jar");
		String type = "org/springframework/http/HttpMessage.class";
		try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
			out.putNextEntry(new ZipEntry("META-INF/MANIFEST.MF"));
			out.write("Implementation-Title: spring-web\nImplementation-Version: 6.2.19\n"
				.getBytes(StandardCharsets.UTF_8));
			out.putNextEntry(new ZipEntry(type));
			out.write(new ClassPathResource(type).getContentAsByteArray());
		}
		try (URLClassLoader loader = new URLClassLoader(new URL[] { jar.toUri().toURL() }, null);
				GenericApplicationContext context = new GenericApplicationContext()) {
			context.setClassLoader(loader);
			assertThatException().isThrownBy(() -> new BootVersionCheck().initialize(context))
				.withMessageContainingAll("sm needs Spring Boot 4.0", "spring-web 6.2.19");
		}
	}

	@Test
	void unusedPropertiesAreAccepted() {
		with("~write=majority sm.pushgateway.gateways=a:1 sm.console.path=/a sm.shards.count=0").withBean(Named.class)
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void eachUnknownPropertyIsAWarningWithoutItsValue(CapturedOutput output) {
		with("sm.coordination.lifetime=5s ~nodes.n.credential=s3cret ~keyPrefix=a sm.participant.tags[0]=a")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output.getAll().lines().filter((line) -> line.contains("Unknown property"))).satisfiesExactly(
				(line) -> assertThat(line).contains("nodes.n.credential'").doesNotContain("s3cret"),
				(line) -> assertThat(line).contains("'sm.coordination.lifetime'"));
	}

	@Test
	void aTimeUnitThatACronDoesNotUseIsAWarning(CapturedOutput output) {
		this.runner.withBean(CronWithUnit.class).run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains("'timeUnit' of job 'CronWithUnit.run'")
			.doesNotContain("'timeUnit' of job 'CronWithUnit.limited'");
	}

	@Test
	void emptyValuesAreLikeMissingOnes(CapturedOutput output) {
		with("sm.coordination.etcd.endpoints= sm.coordination.raft.peers= sm.coordination.jdbc.data-source= "
				+ "sm.jdbc.initialize-schema=always sm.shards.program.url= sm.participant.tags= "
				+ "~allow-private-nodes=true ~hash= ~default-ttl= ~values.max-size= ~repair.directory= ~nodes.n.label= ~nodes.n.index=")
			.withBean(DataSource.class, () -> new DriverManagerDataSource("jdbc:h2:mem:empty-values;DB_CLOSE_DELAY=-1"))
			.run((context) -> assertThat(context.getBean(ShardedTemplate.class).nodeFor("key")).isEqualTo("n"));
		assertThat(output).doesNotContain("Unknown property", "Coordination is 'local'");
	}

	@Test
	void aMissingClientNamesWhatSelectedItsStore() {
		fails(with("sm.coordination.etcd.endpoints=${NO_SUCH_VARIABLE:}")
			.withClassLoader(new FilteredClassLoader("io.etcd")),
				"Coordination is etcd ('sm.coordination.etcd' is configured with empty values)");
	}

	private ApplicationContextRunner with(String properties) {
		return this.runner.withPropertyValues(("~nodes.n.url=memory: " + properties).replace("~", POOL).split(" "));
	}

	private static void fails(ApplicationContextRunner runner, String message) {
		runner.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(message));
	}

	@ShardHandler
	static class Named {

		@ShardIds
		List<String> ids() {
			return List.of("a");
		}

	}

	@ShardHandler("a")
	static class NamedOfA extends Named {

	}

	@ShardHandler
	static class OnlyTakes {

		@OnShardAdd
		void add(String shard, String state) {
		}

	}

	@ShardHandler
	static class OnlyLeaves {

		@OnShardDrop
		String drop() {
			return "";
		}

	}

	interface Adding {

		@OnShardAdd
		void add();

	}

	static class AnnotatedTwice {

		@Bean
		@ShardHandler("b")
		NamedOfA handler() {
			return new NamedOfA();
		}

	}

	static class Stray implements Adding {

		@Override
		public void add() {
		}

	}

	@Scope("prototype")
	static class Prototype extends Named {

	}

	@ShardHandler
	static class Asynchronous {

		@Async
		@OnShardDrop
		void drop() {
		}

	}

	@ShardHandler
	static class Uuids {

		@OnShardAdd
		void add(UUID shard) {
		}

	}

	static class HiddenIds {

		@Bean
		@Lazy(false)
		Object handler(ShardManager manager) {
			return new Named();
		}

	}

	static class JobFactory {

		@Bean
		@ShardScheduled(fixedDelay = 1)
		Runnable job() {
			return () -> {
			};
		}

	}

	static class Misspelt {

		@ShardScheduled(shardSchedule = "taks()?.trim() ?: '1m'")
		void run(String id) {
		}

	}

	static class UnknownBean {

		@ShardScheduled(shardSchedule = "@plans.of(id)")
		void run(String id) {
		}

	}

	static class UnknownMethod {

		@ShardScheduled(shardSchedule = "@environment.property(id)")
		void run(String id) {
		}

	}

	@ShardHandler
	static class ReactiveDrop {

		@OnShardDrop
		Mono<Void> drop() {
			return Mono.empty();
		}

	}

	static class Deferred {

		@ShardScheduled(fixedDelay = 1)
		Runnable run() {
			return this::run;
		}

	}

	static class Zone {

		@ShardScheduled(fixedDelay = 1, zone = "UTC")
		void run() {
		}

	}

	static class Concurrent {

		@ShardScheduled(fixedDelay = 1, concurrency = 2)
		void run() {
		}

	}

	static class ConcurrentTwice {

		@ShardScheduled(fixedDelay = 1, concurrency = 2, concurrencyString = "3")
		void run(String shard) {
		}

	}

	static class CronWithUnit {

		@ShardScheduled(cron = "@daily", timeUnit = TimeUnit.SECONDS)
		void run() {
		}

		@ShardScheduled(cron = "@daily", timeout = 5, timeUnit = TimeUnit.SECONDS)
		void limited() {
		}

	}

	static class Negative {

		@ShardScheduled(fixedDelay = 1, timeout = -5)
		void run() {
		}

	}

	@ShardHandler
	static class Rows {

		@ShardIds
		List<Map<String, Object>> ids() {
			return List.of();
		}

	}

	@ShardHandler
	static class OtherIds {

		@ShardIds
		UUID[] ids() {
			return new UUID[0];
		}

		@ShardScheduled(fixedDelay = 1000)
		void run(long id) {
		}

	}

	@ShardHandler("#{'devices'}")
	static class Computed {

		@ShardIds
		List<String> ids() {
			return List.of("a");
		}

	}

}

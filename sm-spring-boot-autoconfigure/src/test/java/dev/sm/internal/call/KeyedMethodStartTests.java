package dev.sm.internal.call;

import java.io.InputStream;
import java.security.Principal;
import java.time.LocalDate;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import jakarta.persistence.EntityManagerFactory;
import jakarta.servlet.http.HttpServletRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mockito.Mockito;

import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Scope;
import org.springframework.http.ResponseEntity;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;

import static org.assertj.core.api.Assertions.assertThat;

/** Which keyed methods an application may have. */
@Timeout(60)
@Tag("full")
class KeyedMethodStartTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmCallsAutoConfiguration.class))
		.withPropertyValues("sm.service=" + UUID.randomUUID(), "sm.shards.count=2", "sm.peers.port=0");

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			TakesRequest | takes a jakarta.servlet.http.HttpServletRequest
			TakesUser | takes a java.security.Principal
			TakesStreams | takes a java.io.InputStream
			ReturnsStream | returns a java.util.stream.Stream
			ReturnsEntity | returns a org.springframework.http.ResponseEntity
			Final | is final
			Private | is private
			TwoKeys | has several keys
			DateKey | has a key of the type java.time.LocalDate
			OtherService | names the service 'none'
			Prototype | no singleton
			""")
	void whatCannotTravelFailsTheStart(String bean, String message) throws ClassNotFoundException {
		this.runner.withUserConfiguration(Class.forName(getClass().getName() + "$" + bean))
			.run((context) -> assertThat(context).getFailure()
				.hasStackTraceContaining(InvalidKeyedMethodException.class.getName())
				.hasStackTraceContaining(message));
	}

	@Test
	void anInterfaceMayHaveTheKeyAndAGenericType() {
		this.runner.withBean("shapes", Store.class, Shapes::new)
			.withInitializer(
					(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
			.withBean(User.class)
			.run((context) -> assertThat(context.getBean(User.class).store().echo(7L, List.of(new Circle(2))))
				.containsExactly(new Circle(2), new Circle(0)));
	}

	@Test
	void openInViewFailsOnlyAnApplicationWithKeyedMethods() {
		ApplicationContextRunner jpa = this.runner.withBean(OpenEntityManagerInViewInterceptor.class, () -> {
			OpenEntityManagerInViewInterceptor interceptor = new OpenEntityManagerInViewInterceptor();
			interceptor.setEntityManagerFactory(Mockito.mock(EntityManagerFactory.class));
			return interceptor;
		});
		jpa.run((context) -> assertThat(context).hasNotFailed());
		jpa.withBean(Plain.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("spring.jpa.open-in-view"));
	}

	@Test
	void jacksonMustBeThere() {
		// a proxy of an interface, because that of a class needs the class's own loader
		this.runner.withBean(Public.class, () -> (key) -> {
		})
			.withClassLoader(new FilteredClassLoader("tools.jackson"))
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("travel as JSON"));
	}

	@Test
	void aCallBeforeTheStartSaysWhereToMakeIt() {
		this.runner.withBean(Plain.class)
			.withBean(Early.class)
			.run((context) -> assertThat(context).getFailure()
				.hasRootCauseInstanceOf(OwnerUnavailableException.class)
				.hasStackTraceContaining("ApplicationRunner"));
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void aPrincipalThatDoesNotArriveIsReportedHoweverLateItComes(CapturedOutput output) {
		this.runner.withBean(Lossy.class).run((context) -> {
			Lossy lossy = context.getBean(Lossy.class);
			IntStream.range(0, 200).forEach((i) -> lossy.take("key", new Secret(null)));
			assertThat(output).doesNotContain("principal");
			SecurityContextHolder.getContext()
				.setAuthentication(new TestingAuthenticationToken(new Secret(""), "", "USER"));
			try {
				lossy.take("key", new Secret(null));
			}
			finally {
				SecurityContextHolder.clearContext();
			}
			assertThat(output).contains("only the name of the principal");
		});
	}

	@Test
	void methodsRunOnVirtualThreadsIfTheApplicationAsksForThem() {
		this.runner.withBean(Plain.class)
			.withPropertyValues("spring.threads.virtual.enabled=true")
			.run((context) -> assertThat(context.getBean(Plain.class).thread("key")).startsWith("VirtualThread"));
	}

	@Test
	void callsWorkAgainAfterAPause() {
		this.runner.withBean(Plain.class).run((context) -> {
			context.getSourceApplicationContext().pause();
			context.getSourceApplicationContext().restart();
			assertThat(context.getBean(Plain.class).run("key")).isEqualTo("sm-call");
		});
	}

	public interface Public {

		void run(@ShardKey String key);

	}

	record Secret(@JsonIgnore String text) {
	}

	static class Lossy {

		void take(@ShardKey String key, Secret secret) {
		}

	}

	static class Plain {

		String thread(@ShardKey String key) {
			return Thread.currentThread().toString();
		}

		String run(@ShardKey String key) {
			return Thread.currentThread().getName();
		}

	}

	record Early(Plain plain) implements InitializingBean {

		@Override
		public void afterPropertiesSet() {
			this.plain.run("key");
		}

	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface Shape {

	}

	record Circle(int radius) implements Shape {
	}

	interface Store<K, V> {

		List<V> echo(@ShardKey K key, List<V> values);

	}

	static class Shapes implements Store<Long, Shape> {

		@Override
		public List<Shape> echo(Long key, List<Shape> values) {
			// would fail for the caller's own list
			values.add(new Circle(0));
			return values;
		}

	}

	record User(Store<Long, Shape> store) {
	}

	static class TakesRequest {

		void run(@ShardKey String key, HttpServletRequest request) {
		}

	}

	static class TakesUser {

		void run(@ShardKey String key, Principal user) {
		}

	}

	static class TakesStreams {

		void run(@ShardKey String key, List<InputStream> uploads) {
		}

	}

	static class ReturnsStream {

		Stream<String> run(@ShardKey String key) {
			return Stream.empty();
		}

	}

	static class ReturnsEntity {

		ResponseEntity<String> run(@ShardKey String key) {
			return ResponseEntity.ok("");
		}

	}

	static class Final {

		final void run(@ShardKey String key) {
		}

	}

	static class Private {

		@SuppressWarnings("unused")
		private void run(@ShardKey String key) {
		}

	}

	static class TwoKeys {

		void run(@ShardKey String from, @ShardKey String to) {
		}

	}

	static class DateKey {

		void run(@ShardKey LocalDate day) {
		}

	}

	static class OtherService {

		void run(@ShardKey(service = "${name:none}") String key) {
		}

	}

	@Scope("prototype")
	static class Prototype extends Plain {

	}

}

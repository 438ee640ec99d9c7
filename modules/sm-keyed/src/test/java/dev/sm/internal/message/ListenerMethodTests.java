package dev.sm.internal.message;

import java.lang.reflect.Method;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;

import dev.sm.message.Delivery;
import dev.sm.message.InboxListener;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** The methods and keys that {@link InboxListener} accepts. */
class ListenerMethodTests {

	@ParameterizedTest
	@CsvSource({ "noEvent, wrong signature", "twoEvents, wrong signature", "result, wrong signature",
			"generic, type parameters", "otherDelivery, Delivery<Sale>", "async, Remove @Async",
			"twice, second listener annotation", "bare, Keep what the method had", "supports, PROPAGATION_SUPPORTS",
			"readOnly, begins no transaction", "unadvised, is final" })
	void mistakeFailsTheStart(String name, String message) {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("bean", new Mistakes());
		assertThatIllegalStateException().isThrownBy(
				() -> new InboxListenerFactory(beans).createApplicationListener("bean", Mistakes.class, method(name)))
			.withMessageContainingAll("Mistakes." + name, message);
	}

	@ParameterizedTest
	@ValueSource(strings = { "#sale.(", "#event.id", "#sale.di", "#sale.getId()", "id", "#sale.date.yaer",
			"#sale.id + ':' + #sale.di", "#sale.id + id", "@keys.of(#sale)" })
	void wrongKeyFailsTheStart(String key) {
		assertThatIllegalStateException().isThrownBy(() -> key(key)).withMessageContainingAll(key, "Mistakes.async");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"',
			value = { "#sale.id|7", "#p0.id()|7", "#a0.id.toString()|7", "'all'|all",
					"#sale.date?.year + ':' + #sale.id|1970:7", "#sale.items[0].length()|3",
					"T(Math).max(#sale.id, 8)|8" })
	void keyIsTheTextOfTheResult(String key, String text) {
		assertThat(key(key).keyOf(new Sale(7, LocalDate.EPOCH, List.of("tea")))).isEqualTo(text);
	}

	@Test
	void keyWithoutATextOfItsOwnIsRefused() {
		assertThatIllegalArgumentException()
			.isThrownBy(() -> key("#sale.items[0]").keyOf(new Sale(7, LocalDate.EPOCH, List.of(new Object()))))
			.withMessageContaining("toString()");
	}

	@Test
	void nullKeyIsRefused() {
		assertThatIllegalArgumentException().isThrownBy(() -> key("#sale.date").keyOf(new Sale(7, null, List.of())))
			.withMessageContainingAll("#sale.date", "is null");
	}

	@Test
	void eventIsNeverStoredOnAnotherThreadThanItsPublishers() {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("archive", new Archive());
		ApplicationListener<?> sender = new InboxListenerFactory(beans).createApplicationListener("archive",
				Archive.class, ReflectionUtils.findMethod(Archive.class, "on", Sale.class));
		assertThat(sender.supportsAsyncExecution()).isFalse();
	}

	@Test
	void transactionManagerOfAnotherDatabaseFailsTheStart() {
		try (InboxFixture instance = new InboxFixture(Map.of())) {
			TransactionManager other = new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
			instance.beans.registerSingleton("archives", other);
			ProxyFactory proxy = new ProxyFactory(new Archive());
			proxy.addAdvice(new TransactionInterceptor(other, new AnnotationTransactionAttributeSource(false)));
			assertThatIllegalStateException().isThrownBy(() -> instance.declareMethod(proxy.getProxy(), "on"))
				.withMessageContaining("transaction manager 'archives'");
		}
	}

	private static KeyExpression key(String text) {
		return new KeyExpression(text, method("async"), Sale.class);
	}

	private static Method method(String name) {
		return ReflectionUtils.findMethod(Mistakes.class, name, (Class<?>[]) null);
	}

	record Sale(int id, LocalDate date, List<Object> items) {
	}

	static class Archive {

		@InboxListener(name = "a")
		@Transactional("archives")
		void on(Sale sale) {
		}

	}

	static class Mistakes {

		@InboxListener(name = "a")
		void noEvent() {
		}

		@InboxListener(name = "a")
		void twoEvents(Sale one, Sale two) {
		}

		@InboxListener(name = "a")
		Sale result(Sale sale) {
			return sale;
		}

		@InboxListener(name = "a")
		void generic(List<Sale> sales) {
		}

		@InboxListener(name = "a")
		void otherDelivery(Sale sale, Delivery<String> delivery) {
		}

		@Async
		@InboxListener(name = "a")
		void async(Sale sale) {
		}

		@TransactionalEventListener
		@InboxListener(name = "a")
		void twice(Sale sale) {
		}

		@Transactional(propagation = Propagation.SUPPORTS)
		@InboxListener(name = "a")
		void supports(Sale sale) {
		}

		@Transactional(readOnly = true)
		@InboxListener(name = "a")
		void readOnly(Sale sale) {
		}

		@InboxListener(name = "a")
		void bare(Sale sale) {
		}

		@Transactional
		@InboxListener(name = "a")
		final void unadvised(Sale sale) {
		}

	}

}

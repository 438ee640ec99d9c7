package dev.sm.internal.call;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.stereotype.Service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Calls between two releases, which have different classes under one bean's name. */
@Timeout(60)
class TwoReleasesTests {

	private static Instances instances;

	private static First caller;

	private static String key;

	@BeforeAll
	static void start() {
		instances = new Instances();
		ConfigurableApplicationContext first = instances.start("a", List.of(First.class));
		ConfigurableApplicationContext second = instances.start("b", List.of(Second.class));
		Instances.awaitEven(first, second);
		caller = first.getBean(First.class);
		key = Instances.keyOwnedBy(second);
	}

	@AfterAll
	static void stop() {
		instances.close();
	}

	@Test
	void anArgumentReachesTheParameterOfItsName() {
		assertThat(caller.swapped(key, 10_000, 30)).isEqualTo("10000 with a fee of 30");
	}

	@Test
	void aParameterOfAnotherNameGetsNoArgument() {
		assertThatExceptionOfType(OwnerUnavailableException.class).isThrownBy(() -> caller.replaced(key, 30))
			.withMessageContainingAll("bank.replaced(fee, key)", "Keep the names");
	}

	@Test
	void aTypeMayBeRenamedAndInherited() {
		assertThat(caller.order(key, new Line("tea")).join()).isEqualTo(new Line("more tea"));
	}

	@Test
	void overloadsWithTheSameNamesDifferByTheirTypes() {
		assertThat(List.of(caller.show(key, 1), caller.show(key, "1"))).containsExactly("number", "text");
	}

	@Test
	void aResultOfAnotherShapeIsAFinalError() {
		assertThatIllegalStateException().isThrownBy(() -> caller.balance(key)).withMessageContaining("has run");
	}

	record Line(String item) {
	}

	record OrderLine(String item) {
	}

	@Service("bank")
	static class First {

		String swapped(@ShardKey String key, long amount, long fee) {
			return "";
		}

		void replaced(@ShardKey String key, long fee) {
		}

		CompletableFuture<Line> order(@ShardKey String key, Line line) {
			return CompletableFuture.completedFuture(line);
		}

		String show(@ShardKey String key, int value) {
			return "";
		}

		String show(@ShardKey String key, String value) {
			return "";
		}

		long balance(@ShardKey(idempotent = true) String key) {
			return 0;
		}

	}

	abstract static class Orders<L> {

		CompletableFuture<L> order(@ShardKey String key, L line) {
			return CompletableFuture.completedFuture(more(line));
		}

		abstract L more(L line);

	}

	@Service("bank")
	static class Second extends Orders<OrderLine> {

		String swapped(long fee, Shard shard, long amount, @ShardKey String key) {
			return amount + " with a fee of " + fee;
		}

		void replaced(@ShardKey String key, long discount) {
		}

		@Override
		OrderLine more(OrderLine line) {
			return new OrderLine("more " + line.item());
		}

		String show(@ShardKey String key, int value) {
			return "number";
		}

		String show(@ShardKey String key, String value) {
			return "text";
		}

		OrderLine balance(@ShardKey String key) {
			return new OrderLine("money");
		}

	}

}

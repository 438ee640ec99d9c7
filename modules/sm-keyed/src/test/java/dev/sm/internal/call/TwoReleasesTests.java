package dev.sm.internal.call;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Calls between two releases, which have different classes under one bean's name. */
@Timeout(60)
class TwoReleasesTests {

	/** A key that the second release owns. */
	private static final String KEY = "bob";

	private final LinkedInstances instances = new LinkedInstances();

	private First caller;

	@BeforeEach
	void start() {
		this.caller = this.instances.start("a", new First());
		this.instances.start("b", new Second());
	}

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void anArgumentReachesTheParameterOfItsName() {
		assertThat(this.caller.swapped(KEY, 10_000, 30)).isEqualTo("10000 with a fee of 30");
	}

	@Test
	void aParameterOfAnotherNameGetsNoArgument() {
		assertThatExceptionOfType(OwnerUnavailableException.class).isThrownBy(() -> this.caller.replaced(KEY, 30))
			.withMessageContainingAll("shop.replaced(fee, key)", "Keep the names");
	}

	@Test
	void aTypeMayBeRenamedAndInherited() {
		assertThat(this.caller.order(KEY, new Line("tea")).join()).isEqualTo(new Line("more tea"));
	}

	@Test
	void overloadsWithTheSameNamesDifferByTheirTypes() {
		assertThat(List.of(this.caller.show(KEY, 1), this.caller.show(KEY, "1"))).containsExactly("number", "text");
	}

	@Test
	void aResultOfAnotherShapeIsAFinalError() {
		assertThatIllegalStateException().isThrownBy(() -> this.caller.balance(KEY)).withMessageContaining("has run");
	}

	@Test
	void anArgumentWithContentThatTheOwnerLacksIsNotExecuted() {
		assertThat(this.caller.charge(KEY, new Discounted(100, 0))).isEqualTo(new Price(100));
		assertThatExceptionOfType(OwnerUnavailableException.class)
			.isThrownBy(() -> this.caller.charge(KEY, new Discounted(100, 30)))
			.withMessageContaining("'discount'");
	}

	@Test
	void aResultWithARenamedFieldIsAFinalError() {
		assertThatIllegalStateException().isThrownBy(() -> this.caller.favorite(KEY))
			.withMessageContainingAll("has run", "'price'", "'item'");
	}

	record Price(long price) {
	}

	record Discounted(long price, long discount) {
	}

	record Line(String item) {
	}

	record OrderLine(String item) {
	}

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

		Price charge(@ShardKey String key, Discounted order) {
			return null;
		}

		Line favorite(@ShardKey String key) {
			return null;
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

		Discounted charge(@ShardKey String key, Price order) {
			return new Discounted(order.price(), 5);
		}

		Price favorite(@ShardKey String key) {
			return new Price(5);
		}

		OrderLine balance(@ShardKey String key) {
			return new OrderLine("money");
		}

	}

}

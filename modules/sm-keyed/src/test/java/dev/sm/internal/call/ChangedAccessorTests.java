package dev.sm.internal.call;

import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.json.ValueMapper;
import io.micrometer.context.ThreadLocalAccessor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.support.StaticListableBeanFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** Thread-local values between two releases whose accessor beans differ. */
class ChangedAccessorTests {

	private final Text atCaller = new Text("tenant");

	private final Text atOwner = new Text("tenant");

	@BeforeEach
	void setTenant() {
		this.atCaller.setValue("acme");
	}

	@Test
	void aBeanMayBeRenamed() {
		context(Map.of("renamed", this.atOwner)).restore(context(Map.of("tenants", this.atCaller)).capture());
		assertThat(this.atOwner.getValue()).isEqualTo("acme");
	}

	@Test
	void aValueWhoseKeyHasChangedIsRefused() {
		Map<String, String> headers = context(Map.of("tenants", this.atCaller)).capture();
		assertThatIllegalStateException()
			.isThrownBy(() -> context(Map.of("clients", new Text("client"))).restore(headers))
			.withMessageContainingAll("tenant", "client")
			.withMessageNotContaining("acme");
	}

	@Test
	void anAccessorMayBeAddedBesideOneWithoutAValue() {
		CallContext older = context(Map.of("regions", new Text("region")));
		CallContext newer = context(Map.of("regions", new Text("region"), "tenants", this.atCaller));
		assertThatNoException().isThrownBy(() -> older.restore(newer.capture()));
		assertThatNoException().isThrownBy(() -> newer.restore(older.capture()));
	}

	@Test
	void twoBeansMustNotHaveTheSameKey() {
		assertThatIllegalStateException().isThrownBy(() -> context(Map.of("one", this.atCaller, "two", this.atOwner)))
			.withMessageContaining("'tenant'");
	}

	private static CallContext context(Map<String, Object> accessors) {
		return new CallContext(new StaticListableBeanFactory(accessors), new ValueMapper(JsonMapper.shared()));
	}

	record Text(String key, AtomicReference<String> value) implements ThreadLocalAccessor<String> {

		Text(String key) {
			this(key, new AtomicReference<>());
		}

		@Override
		public String getValue() {
			return this.value.get();
		}

		@Override
		public void setValue(String value) {
			this.value.set(value);
		}

		@Override
		public void setValue() {
			this.value.set(null);
		}

	}

}

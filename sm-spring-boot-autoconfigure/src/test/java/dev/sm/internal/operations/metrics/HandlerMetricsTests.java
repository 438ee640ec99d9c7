package dev.sm.internal.operations.metrics;

import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.ownership.InterceptedCallback;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests for {@link HandlerMetrics}.
 */
class HandlerMetricsTests {

	private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

	private final HandlerMetrics metrics = new HandlerMetrics();

	private final List<String> calls = new ArrayList<>();

	private final ShardCallback timed = new InterceptedCallback(new Handler(), List.of(this.metrics));

	@Test
	void callsGoThroughAndAreTimed() throws Exception {
		this.metrics.bindTo(this.registry);
		this.timed.prepare(TestShard.held("1"));
		this.timed.add(TestShard.held("1"));
		assertThat(this.timed.load(TestShard.held("1"))).isEqualTo(4);
		assertThat(this.calls).containsExactly("prepare", "add");
		assertThat(this.registry.get("sm.handler")
			.tags("sm.service", "orders", "event", "add", "outcome", "success")
			.timer()
			.count()).isOne();
	}

	@Test
	void failuresAreTold() throws Exception {
		this.timed.add(TestShard.held("1"));
		this.metrics.bindTo(this.registry);
		assertThatIllegalStateException().isThrownBy(() -> this.timed.drop(TestShard.held("1")));
		assertThat(this.registry.get("sm.handler").tags("event", "drop", "outcome", "failure").timer().count()).isOne();
	}

	@Test
	void worksWithoutARegistry() throws Exception {
		this.timed.add(TestShard.held("1"));
		assertThat(this.calls).containsExactly("add");
	}

	private final class Handler implements ShardCallback {

		@Override
		public void prepare(Shard shard) {
			HandlerMetricsTests.this.calls.add("prepare");
		}

		@Override
		public void add(Shard shard) {
			HandlerMetricsTests.this.calls.add("add");
		}

		@Override
		public void drop(Shard shard) {
			throw new IllegalStateException("cannot");
		}

		@Override
		public double load(Shard shard) {
			return 4;
		}

	}

}

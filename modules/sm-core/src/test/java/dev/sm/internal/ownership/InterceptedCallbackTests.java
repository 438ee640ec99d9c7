package dev.sm.internal.ownership;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.shard.Shard;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

class InterceptedCallbackTests {

	private final Shard shard = TestShard.held("7");

	private final List<String> calls = new ArrayList<>();

	@Test
	void everyCallRunsForItsShardAlsoWithoutAnInterceptor() throws Exception {
		ShardCallback callback = new InterceptedCallback(new Handler(), List.of());
		callback.prepare(this.shard);
		callback.discard(this.shard);
		callback.add(this.shard);
		assertThat(callback.load(this.shard)).isEqualTo(3);
		callback.drop(this.shard);
		assertThat(this.calls).containsExactly("prepare", "discard", "add", "load", "drop");
		assertThat(CurrentShard.get()).isNull();
	}

	@Test
	void eachInterceptorWrapsThoseBeforeIt() throws Exception {
		new InterceptedCallback(new Handler(), List.of(interceptor("first"), interceptor("second"))).add(this.shard);
		assertThat(this.calls).containsExactly("second begins", "first begins", "add", "first ends", "second ends");
	}

	@Test
	void addThatFailsBeforeItReachesTheHandlerIsNotDroppedThere() throws Exception {
		ShardCallback callback = new InterceptedCallback(new Handler(),
				List.of(ShardLifecycleInterceptor.beforeAdd((shard) -> {
					throw new IllegalStateException("the database is down");
				})));
		assertThatIllegalStateException().isThrownBy(() -> callback.add(this.shard));
		callback.drop(this.shard);
		assertThat(this.calls).isEmpty();
	}

	@Test
	void plannedDropWaitsForTheWorkOfAnInterceptor() {
		CompletableFuture<Void> work = new CompletableFuture<>();
		ShardLifecycleInterceptor busy = new ShardLifecycleInterceptor() {

			@Override
			public void intercept(Event event, Shard shard, Call call) throws Exception {
				call.proceed();
			}

			@Override
			public CompletionStage<?> quiesce(Shard shard) {
				return work;
			}

		};
		CompletionStage<?> quiesced = new InterceptedCallback(new Handler(), List.of(busy)).quiesce(this.shard);
		assertThat(quiesced.toCompletableFuture()).isNotDone();
		work.complete(null);
		assertThat(quiesced.toCompletableFuture()).isDone();
	}

	private ShardLifecycleInterceptor interceptor(String name) {
		return (event, shard, call) -> {
			note(name + " begins");
			call.proceed();
			note(name + " ends");
		};
	}

	private void note(String call) {
		assertThat(CurrentShard.get()).isSameAs(this.shard);
		this.calls.add(call);
	}

	private final class Handler implements ShardCallback {

		@Override
		public void prepare(Shard shard) {
			note("prepare");
		}

		@Override
		public void discard(Shard shard) {
			note("discard");
		}

		@Override
		public void add(Shard shard) {
			note("add");
		}

		@Override
		public void drop(Shard shard) {
			note("drop");
		}

		@Override
		public double load(Shard shard) {
			note("load");
			return 3;
		}

	}

}

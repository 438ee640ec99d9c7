package dev.sm.internal.call;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

/** A method has begun, and then ends because a call of its own was not executed. */
@Timeout(60)
class NestedRefusalTests {

	private static final String KEY = "ada";

	private final LinkedInstances instances = new LinkedInstances();

	private Till till;

	@BeforeEach
	void start() {
		Till target = new Till();
		this.till = this.instances.start("a", target);
		target.self = this.till;
	}

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "join", "wrap", "future", "mono", "flux" })
	void noCauseTellsTheCallerThatNothingHasRun(String how) {
		assertThat(causes(this.till, KEY, how)).contains("OutcomeUnknownException")
			.doesNotContain("OwnerUnavailableException");
	}

	@ParameterizedTest
	@ValueSource(strings = { "join", "wrap", "future", "mono", "flux" })
	void norACallerThatRunsForTheSameShard(String how) {
		assertThat(this.till.causesInShard(KEY, how)).contains("OutcomeUnknownException")
			.doesNotContain("OwnerUnavailableException");
	}

	@Test
	void theApplicationsExceptionKeepsItsClass() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.till.wrap(KEY)).withMessage("not paid");
	}

	@Test
	void anIdempotentStreamStillTellsItsSubscriberToSubscribeAgain() {
		assertThatExceptionOfType(OwnerUnavailableException.class).isThrownBy(this.till.relay(KEY)::blockLast);
	}

	@Test
	void aCallerInTheSameShardCanStillCancelAFuture() {
		assertThat(this.till.cancelInShard(KEY)).isTrue();
	}

	private static List<String> causes(Till till, String key, String how) {
		Throwable thrown = catchThrowable(() -> {
			switch (how) {
				case "join" -> till.join(key);
				case "wrap" -> till.wrap(key);
				case "future" -> till.future(key).join();
				case "mono" -> till.mono(key).block();
				default -> till.flux(key).blockLast();
			}
		});
		return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
			.map((each) -> each.getClass().getSimpleName())
			.toList();
	}

	static class Till {

		private Till self;

		private final CompletableFuture<String> pending = new CompletableFuture<>();

		List<String> causesInShard(@ShardKey String key, String how) {
			return causes(this.self, key, how);
		}

		boolean cancelInShard(@ShardKey String key) {
			this.self.pending(key).cancel(false);
			return this.pending.isCancelled();
		}

		CompletableFuture<String> pending(@ShardKey String key) {
			return this.pending;
		}

		void join(@ShardKey String key) {
			CompletableFuture.failedFuture(refusal()).join();
		}

		void wrap(@ShardKey String key) {
			throw new IllegalArgumentException("not paid", new ExecutionException(refusal()));
		}

		CompletableFuture<Void> future(@ShardKey String key) {
			return CompletableFuture.runAsync(() -> wrap(key));
		}

		Mono<String> mono(@ShardKey String key) {
			return Mono.<String>error(refusal()).retryWhen(Retry.max(1));
		}

		Flux<String> flux(@ShardKey String key) {
			return Flux.just("charged").concatWith(Mono.error(refusal()));
		}

		Flux<String> relay(@ShardKey(idempotent = true) String key) {
			return flux(key);
		}

		private static OwnerUnavailableException refusal() {
			return new OwnerUnavailableException("The inner call was not executed");
		}

	}

}

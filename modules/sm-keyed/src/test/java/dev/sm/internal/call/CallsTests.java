package dev.sm.internal.call;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.keyed.RunningClose;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.support.TransactionTemplate;

import static dev.sm.internal.call.TestOwner.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/**
 * Calls from the proxy of a bean on the instance "a" to the method at the key's owner.
 */
@Timeout(60)
class CallsTests {

	private static final String LOCAL_KEY = "ada";

	private static final String REMOTE_KEY = "bob";

	private final LinkedInstances instances = new LinkedInstances();

	private final Shop local = new Shop("a");

	private final Shop remote = new Shop("b");

	private Shop shop;

	@BeforeEach
	void start() {
		this.local.self = this.instances.start("a", this.local);
		this.remote.self = this.instances.start("b", this.remote);
		this.shop = this.local.self;
	}

	@AfterEach
	void stop() {
		this.instances.close();
		SecurityContextHolder.clearContext();
		LocaleContextHolder.resetLocaleContext();
	}

	@Test
	void methodRunsAtTheOwnerOfItsKeyWithItsShard() {
		assertThat(this.shop.where(LOCAL_KEY, null)).isEqualTo("shard a at a");
		assertThat(this.shop.where(REMOTE_KEY, null)).isEqualTo("shard b at b");
	}

	@ParameterizedTest
	@ValueSource(strings = { LOCAL_KEY, REMOTE_KEY })
	void methodGetsACopyOfItsArguments(String key) {
		List<String> items = new ArrayList<>(List.of("tea"));
		assertThat(this.shop.addMilk(key, items)).containsExactly("tea", "milk");
		assertThat(items).containsExactly("tea");
	}

	@ParameterizedTest
	@ValueSource(strings = { LOCAL_KEY, REMOTE_KEY })
	void exceptionKeepsItsClassAndShowsItsCaller(String key) {
		assertThatIOException().isThrownBy(() -> this.shop.fail(key))
			.withMessage("sold out")
			.withStackTraceContaining("exceptionKeepsItsClassAndShowsItsCaller");
	}

	@ParameterizedTest
	@ValueSource(strings = { LOCAL_KEY, REMOTE_KEY })
	void methodSeesTheUserAndTheLocaleOfItsCaller(String key) {
		SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("zoe", "", "ADMIN"));
		LocaleContextHolder.setLocale(Locale.CANADA_FRENCH);
		assertThat(this.shop.who(key)).isEqualTo("zoe [ADMIN] fr_CA");
	}

	@ParameterizedTest
	@ValueSource(strings = { LOCAL_KEY, REMOTE_KEY })
	void callInsideATransactionIsRejected(String key) {
		assertThatIllegalStateException().isThrownBy(() -> inTransaction(() -> this.shop.where(key, null)))
			.withMessageContaining("inside a transaction");
	}

	@Test
	void callInsideAReactiveTransactionIsRejected() {
		Mono<Integer> inTransaction = TransactionContextManager.currentContext()
			.doOnNext((transaction) -> transaction.setActualTransactionActive(true))
			.then(this.shop.count(REMOTE_KEY))
			.contextWrite(TransactionContextManager.createTransactionContext());
		assertThatIllegalStateException().isThrownBy(() -> inTransaction.block(TIMEOUT))
			.withMessageContaining("inside a transaction");
		assertThat(this.remote.count).hasValue(0);
	}

	@Test
	void startingInstanceServesItsOwnCalls() {
		AtomicReference<Stage> stage = new AtomicReference<>(Stage.LOADING);
		Shop starting = this.instances.start("c", new Shop("c"),
				new Startup(stage::get, () -> stage.set(Stage.CALLING)));
		assertThat(starting.where("carl", null)).isEqualTo("shard c at c");
	}

	@Test
	void callFromAReadyInstanceWaitsUntilTheOwnerIsReady() {
		AtomicReference<Stage> stage = new AtomicReference<>(Stage.CALLING);
		this.instances.start("c", new Shop("c"), new Startup(stage::get, () -> stage.set(Stage.CALLING)));
		List<Outcome> outcomes = new CopyOnWriteArrayList<>();
		this.instances.route("c", () -> (request) -> {
			Reply reply = this.instances.peer("c").exchange(request);
			outcomes.add(reply.outcome());
			stage.set(Stage.READY);
			return reply;
		});
		this.shop.where("carl", null);
		assertThat(outcomes).containsExactly(Outcome.NOT_HERE, Outcome.RETURNED);
	}

	@Test
	void callInsideAStateUpdateIsRejected() {
		assertThatIllegalStateException()
			.isThrownBy(() -> RunningChange.run("carts", () -> this.shop.where(LOCAL_KEY, null)))
			.withMessageContaining("inside a change of state");
	}

	@ParameterizedTest
	@ValueSource(strings = { LOCAL_KEY, REMOTE_KEY })
	void callOfAnyKindInsideTheCloseOfALiveObjectIsRejected(String key) {
		Mono<Integer> obtainedEarlier = this.shop.count(key);
		List<AutoCloseable> objects = List.of(() -> this.shop.where(key, null), () -> this.shop.ask(key),
				() -> this.shop.count(key), () -> this.shop.watch(key), obtainedEarlier::block);
		Shard own = new LosableShard(KeyedBean.SERVICE, "a", 1);
		assertThat(objects).allSatisfy((object) -> assertThatIllegalStateException()
			.isThrownBy(() -> CurrentShard.runCall(own, LOCAL_KEY, () -> {
				RunningClose.run("rooms", object);
				return null;
			}))
			.withMessageContaining("inside close() of a live object of 'rooms'. Send a message instead"));
		assertThat(obtainedEarlier.block()).isOne();
	}

	@Test
	void keyMustNotBeNull() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.shop.where(null, null));
	}

	@Test
	void callForTheCurrentShardIsAllowedInsideATransaction() {
		assertThat(inTransaction(() -> whereFrom(this.instances.shardOf("a"), LOCAL_KEY))).isEqualTo("shard a at a");
	}

	@Test
	void callFromAnotherShardIsSentToTheOwner() {
		assertThat(whereFrom(this.instances.shardOf("a"), REMOTE_KEY)).isEqualTo("shard b at b");
	}

	@Test
	void callFromAShardOfAnotherServiceIsSentToTheOwner() {
		assertThat(whereFrom(new TestShard("bills", "b", 1, true), REMOTE_KEY)).isEqualTo("shard b at b");
	}

	@Test
	void callFromALostShardIsSentToTheNextOwner() {
		this.instances.failOver("a", "b");
		assertThat(whereFrom(this.instances.shardOf("a"), LOCAL_KEY)).isEqualTo("shard a at b");
	}

	@Test
	void circularCallsFailAtTheMaximumNestingDepth() {
		assertThatExceptionOfType(OutcomeUnknownException.class)
			.isThrownBy(() -> this.shop.circle(LOCAL_KEY, REMOTE_KEY))
			.withMessageContaining("in a circle");
	}

	@Test
	void callerGivesUpAtItsTimeoutIfTheOwnerAcceptsNoConnection() {
		CompletableFuture<Peer.Connection> connection = new CompletableFuture<>();
		this.instances.route("b", connection::join);
		Shop impatient = this.instances.start("c", new Shop("c"), Duration.ofMillis(50));
		try {
			assertFails(impatient.ask(REMOTE_KEY), OwnerUnavailableException.class);
		}
		finally {
			connection.cancel(false);
		}
	}

	@Test
	void ownerInterruptsAMethodAtItsTimeout() {
		this.instances.start("c", new Shop("c"), Duration.ofMillis(1));
		assertThatExceptionOfType(OutcomeUnknownException.class).isThrownBy(() -> this.shop.hang("carl"))
			.withMessageContaining("its owner interrupted it");
	}

	@Test
	void futureIsReturnedBeforeItsValueIsKnown() {
		CompletableFuture<String> result = askRemote();
		this.remote.answer.complete("yes");
		assertThat(result).succeedsWithin(TIMEOUT).isEqualTo("yes");
	}

	@Test
	void waitingFutureFailsWhenItsShardMoves() {
		CompletableFuture<String> result = askRemote();
		this.instances.failOver("b", "a");
		assertFails(result, OutcomeUnknownException.class);
	}

	@Test
	void waitingFutureFailsWhenItsCallerStops() {
		CompletableFuture<String> result = askRemote();
		this.instances.stop("a");
		assertThat(result).isCompletedExceptionally();
	}

	@Test
	void monoCallsOnceForEachSubscription() {
		Mono<Integer> count = this.shop.count(REMOTE_KEY);
		assertThat(List.of(count.block(), count.block())).containsExactly(1, 2);
	}

	@Test
	void longStreamArrivesCompletelyAndInOrder() {
		List<String> news = IntStream.range(0, 200).mapToObj(Integer::toString).toList();
		this.remote.news = Flux.fromIterable(news);
		assertThat(this.shop.watch(REMOTE_KEY).collectList().block(TIMEOUT)).isEqualTo(news);
	}

	@Test
	void failureOfAStreamArrivesAfterItsElements() {
		this.remote.news = Flux.just("first").concatWith(Mono.error(new ArithmeticException()));
		Flux<String> news = this.shop.watch(REMOTE_KEY).onErrorReturn(ArithmeticException.class, "failed");
		assertThat(news.collectList().block(TIMEOUT)).containsExactly("first", "failed");
	}

	@Test
	void cancellationOfAStreamReachesItsSource() {
		CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
		this.remote.news = this.remote.news.doOnCancel(() -> cancelled.complete(true));
		this.shop.watch(REMOTE_KEY).blockFirst(TIMEOUT);
		assertThat(cancelled).succeedsWithin(TIMEOUT.dividedBy(2));
	}

	@Test
	void streamFailsWhenItsShardMovesAndANewSubscriptionReachesTheNextOwner() {
		Flux<String> news = this.shop.watch(REMOTE_KEY);
		assertFails(news.doOnNext((first) -> this.instances.failOver("b", "a")).then().toFuture(),
				OwnerUnavailableException.class);
		assertThat(news.blockFirst(TIMEOUT)).isEqualTo("a");
	}

	@ParameterizedTest
	@ValueSource(strings = { StreamServer.POLL, StreamServer.DEMAND })
	void streamFailsIfAPollOrDemandRequestIsRejected(String target) {
		Peer owner = this.instances.peer("b");
		this.instances.route("b", () -> (request) -> request.target().equals(target) ? Reply.of(Outcome.NOT_HERE, "")
				: owner.exchange(request));
		assertFails(this.shop.watch(REMOTE_KEY).then().toFuture(), OwnerUnavailableException.class);
	}

	@Test
	void resultsOfDirectCallsFailWhenTheirLiveObjectIsClosed() {
		LosableShard shard = this.instances.shardOf("a");
		CompletableFuture<?> future = CurrentShard.runFor(shard, () -> this.shop.ask(LOCAL_KEY));
		CompletableFuture<?> stream = CurrentShard.runFor(shard, () -> this.shop.watch(LOCAL_KEY).then().toFuture());
		shard.openResults().cutOff(LOCAL_KEY);
		assertFails(future, OutcomeUnknownException.class);
		assertFails(stream, OwnerUnavailableException.class);
	}

	/** Makes a call, and returns once its future waits at the owner. */
	private CompletableFuture<String> askRemote() {
		CompletableFuture<String> result = this.shop.ask(REMOTE_KEY);
		await().until(() -> this.remote.answer.getNumberOfDependents() > 0 || result.isDone());
		assertThat(result).isNotDone();
		return result;
	}

	private String whereFrom(Shard current, String key) {
		return CurrentShard.runFor(current, () -> this.shop.where(key, null));
	}

	private static String inTransaction(Supplier<String> work) {
		DataSource database = new DriverManagerDataSource("jdbc:h2:mem:");
		return new TransactionTemplate(new JdbcTransactionManager(database)).execute((status) -> work.get());
	}

	/** Waits for less than the timeout of calls, at which any call would fail. */
	private static void assertFails(CompletableFuture<?> result, Class<? extends Throwable> expected) {
		assertThat(result).failsWithin(TIMEOUT.dividedBy(2)).withThrowableThat().withCauseInstanceOf(expected);
	}

	static class Shop {

		private final String instance;

		private final CompletableFuture<String> answer = new CompletableFuture<>();

		private final AtomicInteger count = new AtomicInteger();

		private Flux<String> news;

		private Shop self;

		Shop(String instance) {
			this.instance = instance;
			this.news = Flux.just(instance).concatWith(Flux.never());
		}

		String where(@ShardKey String key, Shard shard) {
			return "shard " + shard.id() + " at " + this.instance;
		}

		List<String> addMilk(@ShardKey String key, List<String> items) {
			items.add("milk");
			return items;
		}

		void fail(@ShardKey String key) throws IOException {
			throw new IOException("sold out");
		}

		String who(@ShardKey String key) {
			Authentication user = SecurityContextHolder.getContext().getAuthentication();
			return user.getName() + " " + user.getAuthorities() + " " + LocaleContextHolder.getLocale();
		}

		void circle(@ShardKey String key, String other) {
			this.self.circle(other, key);
		}

		void hang(@ShardKey String key) {
			Futures.await(this.answer, TIMEOUT);
		}

		CompletableFuture<String> ask(@ShardKey String key) {
			return this.answer;
		}

		Mono<Integer> count(@ShardKey String key) {
			return Mono.just(this.count.incrementAndGet());
		}

		Flux<String> watch(@ShardKey(idempotent = true) String key) {
			return this.news;
		}

	}

}

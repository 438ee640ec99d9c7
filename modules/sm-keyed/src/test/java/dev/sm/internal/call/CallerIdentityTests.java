package dev.sm.internal.call;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.internal.call.ChangedAccessorTests.Text;
import dev.sm.internal.ownership.Permits.Permit;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.MDC;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.AuthenticationTrustResolver;
import org.springframework.security.authentication.AuthenticationTrustResolverImpl;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.core.context.SecurityContextImpl;

import static dev.sm.internal.call.TestOwner.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

/** A keyed method has the rights of its caller: no more, and nobody else's. */
@Timeout(60)
class CallerIdentityTests {

	private static final String KEY = "bob";

	private static final List<GrantedAuthority> RIGHTS = AuthorityUtils.createAuthorityList("READ", "WRITE");

	private static final String NOBODY = "nobody";

	private static final String ZOE = "logged-in zoe [READ, WRITE]";

	private final LinkedInstances instances = new LinkedInstances();

	private final Shop shop = this.instances.start("a", new Shop());

	@BeforeEach
	void startOwner() {
		this.instances.start("b", new Shop());
	}

	@AfterEach
	void stop() {
		this.instances.close();
		SecurityContextHolder.clearContext();
		MDC.clear();
	}

	static Stream<Arguments> logins() {
		Authentication unverified = user("zoe");
		unverified.setAuthenticated(false);
		return Stream.of(Arguments.of(ZOE, user("zoe")),
				Arguments.of("remembered zoe [READ, WRITE]", new RememberMeAuthenticationToken("key", "zoe", RIGHTS)),
				Arguments.of("anonymous guest [READ, WRITE]", new AnonymousAuthenticationToken("key", "guest", RIGHTS)),
				Arguments.of(NOBODY, unverified), Arguments.of(NOBODY, null));
	}

	@ParameterizedTest
	@MethodSource("logins")
	void ownerTrustsAUserAsFarAsItsCallerDoes(String expected, Authentication user) {
		logIn(user);
		assertThat(this.shop.who(KEY)).isEqualTo(expected);
	}

	@ParameterizedTest
	@MethodSource("logins")
	void monoAndStreamSeeTheUserOfTheirSubscriber(String expected, Authentication user) {
		Context subscriber = ReactiveSecurityContextHolder
			.withSecurityContext(Mono.just(new SecurityContextImpl(user)));
		assertThat(this.shop.whoSubscribes(KEY).contextWrite(subscriber).block(TIMEOUT)).isEqualTo(expected);
		assertThat(this.shop.whoWatches(KEY).contextWrite(subscriber).blockLast(TIMEOUT)).isEqualTo(expected);
	}

	@Test
	void subscriberReplacesTheUserOfTheThreadOnlyForItsOwnSubscription() {
		logIn(user("zoe"));
		Mono<String> shared = this.shop.whoSubscribes(KEY);
		Context max = ReactiveSecurityContextHolder.withAuthentication(user("max"));
		assertThat(shared.contextWrite(max).block(TIMEOUT)).contains("max");
		assertThat(shared.block(TIMEOUT)).isEqualTo(ZOE);
	}

	@Test
	void sourceOfAStreamRunsAsItsCaller() {
		logIn(user("zoe"));
		assertThat(this.shop.whoProduces(KEY).blockLast(TIMEOUT)).isEqualTo(ZOE);
	}

	@Test
	void laterWorkOfACallLeavesNoUserOnItsThread() {
		TestOwner owner = new TestOwner();
		logIn(user("zoe"));
		try (Permit permit = owner.shard.calls().tryAcquire(false)) {
			OpenCall call = new OpenCall(owner.bean.method("watch"), TestOwner.KEY, permit, owner.bean.methods.context);
			SecurityContextHolder.clearContext();
			call.run(() -> assertThat(currentUser()).isEqualTo(ZOE));
		}
		assertThat(currentUser()).isEqualTo(NOBODY);
	}

	@Test
	void methodLeavesNeitherAUserNorALogContextToTheNextCall() {
		new TestOwner().run(() -> {
			logIn(user("zoe"));
			MDC.put("customer", "zoe");
		});
		assertThat(currentUser()).isEqualTo(NOBODY);
		assertThat(MDC.get("customer")).isNull();
	}

	@Test
	void callWithAnUnknownKindOfLoginDoesNotRun() {
		TestOwner owner = new TestOwner();
		logIn(user("zoe"));
		Map<String, String> headers = owner.bean.methods.context.capture();
		headers.replaceAll((name, json) -> json.replace("FULL", "ONE_FACTOR"));
		assertThat(owner.call("run", TestOwner.KEY, headers).outcome()).isEqualTo(Outcome.REFUSED);
		assertThat(owner.shop.runs).hasValue(0);
	}

	@Test
	void passwordIsNotSent() {
		logIn(user("zoe"));
		assertThat(contextWith(new Text("tenant")).capture().toString()).contains("zoe").doesNotContain("secret");
	}

	@Test
	void callWithoutATenantDoesNotInheritThePreviousOne() {
		Text tenant = new Text("tenant");
		CallContext context = contextWith(tenant);
		Map<String, String> withoutTenant = context.capture();
		tenant.setValue("acme");
		context.restore(withoutTenant);
		assertThat(tenant.getValue()).isNull();
	}

	@Test
	void userIsReadSetAndClearedInTheApplicationsOwnHolder() {
		OwnHolder atCaller = new OwnHolder();
		OwnHolder atOwner = new OwnHolder();
		atCaller.getContext().setAuthentication(user("zoe"));
		contextWith(atOwner).restore(contextWith(atCaller).capture());
		assertThat(describe(atOwner.getContext())).isEqualTo(ZOE);
		contextWith(atOwner).restore(Map.of());
		assertThat(describe(atOwner.getContext())).isEqualTo(NOBODY);
	}

	private static CallContext contextWith(Object bean) {
		return new CallContext(new StaticListableBeanFactory(Map.of("bean", bean)),
				new ValueMapper(JsonMapper.shared()));
	}

	private static Authentication user(String name) {
		return UsernamePasswordAuthenticationToken.authenticated(name, "secret", RIGHTS);
	}

	private static void logIn(Authentication user) {
		SecurityContextHolder.getContext().setAuthentication(user);
	}

	private static String currentUser() {
		return describe(SecurityContextHolder.getContext());
	}

	private static String describe(SecurityContext context) {
		Authentication user = context.getAuthentication();
		return (user != null) ? trustIn(user) + " " + user.getName() + " " + user.getAuthorities() : NOBODY;
	}

	private static String trustIn(Authentication user) {
		AuthenticationTrustResolver trust = new AuthenticationTrustResolverImpl();
		if (trust.isFullyAuthenticated(user)) {
			return "logged-in";
		}
		return trust.isAuthenticated(user) ? "remembered" : "anonymous";
	}

	static class Shop {

		String who(@ShardKey String key) {
			return currentUser();
		}

		Mono<String> whoSubscribes(@ShardKey String key) {
			return ReactiveSecurityContextHolder.getContext().map(CallerIdentityTests::describe).defaultIfEmpty(NOBODY);
		}

		Flux<String> whoWatches(@ShardKey String key) {
			return whoSubscribes(key).flux();
		}

		Flux<String> whoProduces(@ShardKey String key) {
			return Flux.defer(() -> Flux.just(currentUser()));
		}

	}

	private static final class OwnHolder implements SecurityContextHolderStrategy {

		private SecurityContext context = createEmptyContext();

		@Override
		public SecurityContext getContext() {
			return this.context;
		}

		@Override
		public void setContext(SecurityContext context) {
			this.context = context;
		}

		@Override
		public void clearContext() {
			this.context = createEmptyContext();
		}

		@Override
		public SecurityContext createEmptyContext() {
			return new SecurityContextImpl();
		}

	}

}

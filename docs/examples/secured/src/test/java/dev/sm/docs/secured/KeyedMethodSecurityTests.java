package dev.sm.docs.secured;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.call.ShardKey;
import dev.sm.routing.ShardRouter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The real method security on a keyed method, with two instances. */
@Timeout(300)
@Tag("full")
class KeyedMethodSecurityTests {

	@AfterEach
	void logOut() {
		SecurityContextHolder.clearContext();
	}

	@Test
	void theCallerChecksItsUserAndTheOwnerSeesThatUser() {
		try (ConfigurableApplicationContext first = start(); ConfigurableApplicationContext second = start()) {
			Awaitility.await().until(() -> owns(first) || owns(second));
			ConfigurableApplicationContext owner = owns(first) ? first : second;
			for (ConfigurableApplicationContext caller : List.of(first, second)) {
				Accounts accounts = caller.getBean(Accounts.class);
				logIn("eve");
				assertThatExceptionOfType(AccessDeniedException.class).isThrownBy(() -> accounts.close("ada"));
				logIn("ada");
				accounts.close("ada");
			}
			assertThat(owner.getBean(Accounts.class).runs()).containsExactly("ada as ada", "ada as ada");
		}
	}

	private static ConfigurableApplicationContext start() {
		return new SpringApplicationBuilder(Application.class, Accounts.class).web(WebApplicationType.NONE)
			.run("--spring.application.name=accounts", "--sm.coordination.type=local", "--sm.shards.count=1");
	}

	private static boolean owns(ConfigurableApplicationContext instance) {
		return instance.getBean(ShardRouter.class).isOwner("ada");
	}

	private static void logIn(String user) {
		SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, "", "ROLE_USER"));
	}

	@EnableAutoConfiguration
	@EnableMethodSecurity
	static class Application {

	}

	static class Accounts {

		private final List<String> runs = new CopyOnWriteArrayList<>();

		@PreAuthorize("#user == authentication.name")
		void close(@ShardKey String user) {
			this.runs.add(user + " as " + SecurityContextHolder.getContext().getAuthentication().getName());
		}

		List<String> runs() {
			return this.runs;
		}

	}

}

package dev.sm.internal.operations.endpoint;

import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

import dev.sm.autoconfigure.operations.SmEndpointAutoConfiguration;
import dev.sm.autoconfigure.operations.SmEventAutoConfiguration;
import dev.sm.event.OperatorLog;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.internal.call.Instances;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Tests who sees the key and the error of a failing message. */
class InboxesEndpointTests {

	private final Instances instances = new Instances();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void withoutSpringSecurityNobodySeesDataByDefault() {
		assertShowsData(start().getBean(InboxesEndpoint.class), new User("SM_OPERATOR"), false);
	}

	@Tag("full")
	@ParameterizedTest
	@CsvSource({ "management.endpoint.inboxes.access=unrestricted, true",
			"management.endpoints.access.default=unrestricted, true",
			"management.endpoints.access.default=unrestricted management.endpoints.access.max-permitted=read-only, false" })
	void withoutSpringSecurityEverybodySeesDataIfTheEndpointAllowsChanges(String properties, boolean shown) {
		assertShowsData(start(properties.split(" ")).getBean(InboxesEndpoint.class), new User("none"), shown);
	}

	@Test
	void withSpringSecurityOperatorsSeeDataAndJmxShowsItOnlyIfItAllowsChanges() {
		OperatorService secured = new OperatorService(Map.of(), null, null, null, null, null, null, null,
				start().getBean(MessageRuntime.class), List::of, OperatorLog.NONE, "SM_OPERATOR");
		assertShowsData(new InboxesEndpoint(secured, false), new User("SM_OPERATOR"), true);
		assertShowsData(new InboxesEndpoint(secured, true), new User("VIEWER"), false);
		assertShowsData(new InboxesEndpoint(secured, false), SecurityContext.NONE, false);
		assertShowsData(new InboxesEndpoint(secured, true), SecurityContext.NONE, true);
	}

	private ConfigurableApplicationContext start(String... properties) {
		String[] common = { "database=jdbc:h2:mem:" + UUID.randomUUID(), "sm.coordination.type=local",
				"management.endpoints.web.exposure.include=inboxes" };
		ConfigurableApplicationContext context = this.instances.start("a", List.of(DatabaseBeans.class, Mails.class),
				StringUtils.concatenateStringArrays(common, properties));
		Inbox<String> mails = context.getBean(Mails.class).inbox;
		mails.send("secret key", "secret text");
		await().atMost(Duration.ofSeconds(30))
			.until(() -> context.getBean(MessageRuntime.class).backlog("mails").failing() == 1);
		return context;
	}

	private static void assertShowsData(InboxesEndpoint endpoint, SecurityContext user, boolean shown) {
		String body = JsonMapper.shared().writeValueAsString(endpoint.inboxes(user).getBody());
		assertThat(body).contains("java.lang.IllegalStateException");
		if (shown) {
			assertThat(body).contains("secret key", "secret text");
		}
		else {
			assertThat(body).doesNotContain("secret");
		}
	}

	private record User(String role) implements SecurityContext {

		@Override
		public Principal getPrincipal() {
			return () -> "ada";
		}

		@Override
		public boolean isUserInRole(String wanted) {
			return this.role.equals(wanted);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmEventAutoConfiguration.class, SmEndpointAutoConfiguration.class })
	static class Mails {

		private final Inbox<String> inbox;

		Mails(Inboxes inboxes) {
			this.inbox = inboxes.atLeastOnce("mails", String.class, (mail) -> {
				throw new IllegalStateException(mail.message());
			});
		}

	}

}

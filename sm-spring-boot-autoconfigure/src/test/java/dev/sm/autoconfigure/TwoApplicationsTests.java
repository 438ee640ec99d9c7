package dev.sm.autoconfigure;

import java.util.List;
import java.util.UUID;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.internal.start.StartFailureException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ContextConsumer;

import static org.assertj.core.api.Assertions.assertThat;

/** A service belongs to the first application that can own its shards. */
@Tag("full")
class TwoApplicationsTests {

	private static final ContextConsumer<AssertableApplicationContext> STARTS = (context) -> assertThat(context)
		.hasNotFailed();

	private final String prefix = "/" + UUID.randomUUID();

	private final ApplicationContextRunner observer = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.coordination.prefix=" + this.prefix);

	private final ApplicationContextRunner owner = this.observer.withBean(Tenants.class);

	private final ApplicationContextRunner billing = this.owner.withPropertyValues("spring.application.name=billing");

	private final ApplicationContextRunner mailing = this.owner.withPropertyValues("spring.application.name=mailing");

	@Test
	void anotherApplicationIsRefusedEvenWhileTheFirstIsDown() {
		this.observer.run((keepsTheStore) -> {
			this.billing.run(STARTS);
			this.mailing.run(isRefused("The service 'tenants' belongs to the application 'billing'",
					"@ShardHandler(\"mailing-tenants\")", "'sm.service=billing'",
					"'" + this.prefix + "/tenants/application'"));
			this.billing.run(STARTS);
		});
	}

	@Test
	void aRenamedApplicationStartsWithItsFormerNameAsService() {
		this.billing.run((first) -> this.mailing.withPropertyValues("sm.service=billing").run(STARTS));
	}

	@Test
	void observersClaimNothingAndAreNotRefused() {
		List<ApplicationContextRunner> observers = List
			.of(this.mailing.withPropertyValues("sm.participant.enabled=false"), this.observer
				.withPropertyValues("spring.application.name=mailing", "sm.shards.services.tenants.count=0"));
		observers.forEach((each) -> each.run((before) -> this.billing.run(STARTS).run((first) -> each.run(STARTS))));
	}

	@Test
	void applicationsWithoutANameDifferByTheirMainClasses() {
		ApplicationContextRunner shop = this.owner.withUserConfiguration(Shop.class);
		shop.run((first) -> {
			shop.run(STARTS);
			shop.withPropertyValues("spring.application.name=shop", "sm.service=application").run(STARTS);
			this.owner.withUserConfiguration(Blog.class)
				.run(isRefused(Shop.class.getName(), Blog.class.getName(), "Set 'spring.application.name'"));
		});
	}

	private static ContextConsumer<AssertableApplicationContext> isRefused(String... texts) {
		return (context) -> assertThat(context).getFailure()
			.cause()
			.isInstanceOfSatisfying(StartFailureException.class,
					(failure) -> assertThat(failure.getMessage() + failure.getAction()).contains(texts));
	}

	@ShardHandler("tenants")
	static class Tenants {

		@ShardIds
		List<String> ids() {
			return List.of("a", "b");
		}

	}

	@SpringBootConfiguration(proxyBeanMethods = false)
	static class Shop {

	}

	@SpringBootConfiguration(proxyBeanMethods = false)
	static class Blog {

	}

}

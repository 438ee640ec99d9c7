package dev.sm.autoconfigure.operations;

import dev.sm.autoconfigure.SmAutoConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("full")
class OnFreeEndpointConditionTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmEndpointAutoConfiguration.class))
		.withPropertyValues("management.endpoints.web.exposure.include=*", "management.endpoint.keys.access=READ_ONLY");

	@Test
	void endpointsOfTheApplicationReplaceThoseWithTheSameIds() {
		Class<?>[] own = { Continuum.class, Inboxes.class, Jobs.class, Keys.class, Migration.class, Shards.class };
		this.runner.run((context) -> assertThat(context.getBeanNamesForAnnotation(Endpoint.class)).hasSameSizeAs(own));
		this.runner.withUserConfiguration(own)
			.run((context) -> assertThat(context.getBeansWithAnnotation(Endpoint.class).values())
				.hasOnlyElementsOfTypes(own));
	}

	@Endpoint(id = "continuum")
	static class Continuum {

	}

	@Endpoint(id = "inboxes")
	static class Inboxes {

	}

	@Endpoint(id = "jobs")
	static class Jobs {

	}

	@Endpoint(id = "keys")
	static class Keys {

	}

	@Endpoint(id = "migration")
	static class Migration {

	}

	@Endpoint(id = "shards")
	static class Shards {

	}

}

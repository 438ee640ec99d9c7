package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.SmProperties;

import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Condition that {@link SmAutoConfiguration} took effect. It looks up one bean definition
 * by name, because a search by type checks all beans each time.
 */
final class OnSmCondition extends SpringBootCondition implements ConfigurationCondition {

	/** Boot's name for the bean of {@link SmProperties}. */
	static final String PROPERTIES = "sm-" + SmProperties.class.getName();

	@Override
	public ConfigurationPhase getConfigurationPhase() {
		return ConfigurationPhase.REGISTER_BEAN;
	}

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		boolean present = context.getRegistry().containsBeanDefinition(PROPERTIES);
		return new ConditionOutcome(present, ConditionMessage.forCondition(ConditionalOnSm.class)
			.because("SmAutoConfiguration took " + (present ? "effect" : "no effect")));
	}

}

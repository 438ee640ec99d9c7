package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.CoordinationType;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.Assert;

/**
 * Condition that a type of coordination store is selected. It is evaluated after beans
 * are registered, because connection details may select the type.
 */
final class OnCoordinationCondition extends SpringBootCondition implements ConfigurationCondition {

	@Override
	public ConfigurationPhase getConfigurationPhase() {
		return ConfigurationPhase.REGISTER_BEAN;
	}

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		CoordinationType wanted = metadata.getAnnotations()
			.get(ConditionalOnCoordination.class)
			.getEnum("value", CoordinationType.class);
		ConfigurableListableBeanFactory beanFactory = context.getBeanFactory();
		Assert.state(beanFactory != null, "'beanFactory' must not be null");
		CoordinationChoice choice = CoordinationChoice.of(context.getEnvironment(), beanFactory);
		ConditionMessage message = ConditionMessage.forCondition(ConditionalOnCoordination.class)
			.because("coordination is " + CoordinationChoice.text(choice.type()) + ", since " + choice.reason());
		return new ConditionOutcome(choice.type() == wanted, message);
	}

}

package dev.sm.autoconfigure.properties;

import java.util.stream.Stream;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** The condition of {@link ConditionalOnSwitch}. */
final class OnSwitchCondition extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		ConditionalOnSwitch switches = metadata.getAnnotations().get(ConditionalOnSwitch.class).synthesize();
		Environment environment = context.getEnvironment();
		return Stream
			.concat(Stream.of(switches.value()).filter((name) -> !SettingsBinder.isOn(environment, name, false)),
					Stream.of(switches.onByDefault()).filter((name) -> !SettingsBinder.isOn(environment, name, true)))
			.findFirst()
			.map((name) -> ConditionOutcome.noMatch("'" + name + "' is off"))
			.orElseGet(() -> ConditionOutcome.match("its switches are on"));
	}

}

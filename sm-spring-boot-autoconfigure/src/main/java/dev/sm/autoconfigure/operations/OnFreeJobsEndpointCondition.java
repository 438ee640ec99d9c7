package dev.sm.autoconfigure.operations;

import java.util.Objects;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless the application has an endpoint {@code jobs}. The name is common, and
 * two endpoints with one name fail the start.
 */
final class OnFreeJobsEndpointCondition implements Condition {

	private static final Logger logger = LoggerFactory.getLogger(OnFreeJobsEndpointCondition.class);

	@Override
	public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
		ListableBeanFactory beans = Objects.requireNonNull(context.getBeanFactory());
		// a search by annotation would create factory beans, far too early
		for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
			Class<?> type = beans.getType(name, false);
			Endpoint endpoint = (type != null) ? AnnotatedElementUtils.findMergedAnnotation(type, Endpoint.class)
					: null;
			if (endpoint != null && endpoint.id().equals("jobs")) {
				logger.info("The bean '{}' is the endpoint 'jobs', so sm adds none. Its console shows its jobs", name);
				return false;
			}
		}
		return true;
	}

}

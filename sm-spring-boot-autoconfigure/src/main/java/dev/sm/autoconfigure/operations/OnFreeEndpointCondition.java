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
import org.springframework.core.type.MethodMetadata;
import org.springframework.util.ClassUtils;

/**
 * Matches unless the application has an endpoint with the id of the one that a bean
 * method returns. Two endpoints with one id would fail the start.
 */
final class OnFreeEndpointCondition implements Condition {

	private static final Logger logger = LoggerFactory.getLogger(OnFreeEndpointCondition.class);

	@Override
	public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
		ListableBeanFactory beans = Objects.requireNonNull(context.getBeanFactory());
		String id = idOf(
				ClassUtils.resolveClassName(((MethodMetadata) metadata).getReturnTypeName(), context.getClassLoader()));
		// a search by annotation would create factory beans, far too early
		for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
			Class<?> type = beans.getType(name, false);
			if (type != null && id.equals(idOf(type))) {
				logger.info("The bean '{}' is the endpoint '{}', so sm adds none", name, id);
				return false;
			}
		}
		return true;
	}

	private static String idOf(Class<?> type) {
		Endpoint endpoint = AnnotatedElementUtils.findMergedAnnotation(type, Endpoint.class);
		return (endpoint != null) ? endpoint.id() : "";
	}

}

package dev.sm.internal.routing.reactive;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

import org.springframework.context.ApplicationContext;
import org.springframework.web.reactive.result.method.RequestMappingInfo;
import org.springframework.web.reactive.result.method.RequestMappingInfoHandlerMapping;
import org.springframework.web.server.ServerWebExchange;

/**
 * Copy of a handler mapping that finds methods without their controllers.
 */
final class MethodLookup extends RequestMappingInfoHandlerMapping {

	MethodLookup(RequestMappingInfoHandlerMapping original, ApplicationContext context) {
		setApplicationContext(context);
		original.getHandlerMethods()
			.forEach((mapping, method) -> registerMapping(mapping, method.getBean(), method.getMethod()));
	}

	@Override
	public Mono<Object> getHandler(ServerWebExchange exchange) {
		try {
			return Mono.justOrEmpty(lookupHandlerMethod(exchange));
		}
		catch (Exception ex) {
			return Mono.error(ex);
		}
	}

	@Override
	protected boolean isHandler(Class<?> beanType) {
		return false;
	}

	@Override
	protected @Nullable RequestMappingInfo getMappingForMethod(Method method, Class<?> handlerType) {
		return null;
	}

}

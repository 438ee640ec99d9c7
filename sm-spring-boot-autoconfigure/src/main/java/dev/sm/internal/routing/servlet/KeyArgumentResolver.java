package dev.sm.internal.routing.servlet;

import java.util.List;
import java.util.Objects;

import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.forward.OwnerCheck;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.core.MethodParameter;
import org.springframework.web.bind.support.WebDataBinderFactory;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.method.annotation.ModelAttributeMethodProcessor;
import org.springframework.web.method.support.HandlerMethodArgumentResolver;
import org.springframework.web.method.support.HandlerMethodArgumentResolverComposite;
import org.springframework.web.method.support.ModelAndViewContainer;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/**
 * Resolver that lets Spring resolve the key of a method, and checks that value. It also
 * resolves the {@link Shard} of the key. Thread-safe.
 */
public final class KeyArgumentResolver implements HandlerMethodArgumentResolver {

	private final HandlerMethodArgumentResolverComposite others = new HandlerMethodArgumentResolverComposite();

	private final KeyRoutes routes;

	private KeyArgumentResolver(KeyRoutes routes) {
		this.routes = routes;
	}

	/** Puts a resolver before those of an adapter. */
	public static void addTo(RequestMappingHandlerAdapter adapter, KeyRoutes routes) {
		KeyArgumentResolver first = new KeyArgumentResolver(routes);
		List<HandlerMethodArgumentResolver> others = adapter.getArgumentResolvers();
		first.others.addResolvers(others);
		adapter.setArgumentResolvers(
				new HandlerMethodArgumentResolverComposite().addResolver(first).addResolvers(others).getResolvers());
	}

	@Override
	public boolean supportsParameter(MethodParameter parameter) {
		return parameter.getParameterType() == Shard.class
				|| (this.routes.mayBeKey(parameter) && this.others.supportsParameter(parameter));
	}

	@Override
	public @Nullable Object resolveArgument(MethodParameter parameter, @Nullable ModelAndViewContainer model,
			NativeWebRequest request, @Nullable WebDataBinderFactory binders) throws Exception {
		OwnerCheck check = (OwnerCheck) request.getAttribute(OwnerCheck.ATTRIBUTE, RequestAttributes.SCOPE_REQUEST);
		KeyRoute route = (check != null) ? check.route() : null;
		MethodParameter key = (route != null) ? route.parameter() : null;
		if (parameter.getParameterType() == Shard.class) {
			// the shard may be the earlier parameter
			if (route != null && key != null && route.isArgument()) {
				resolveArgument(key, model, request, binders);
			}
			return Objects.requireNonNull(check).shard(parameter);
		}
		Object argument = this.others.resolveArgument(parameter, model, request, binders);
		if (check != null && route != null && parameter.equals(key)) {
			check.check(route.isArgument() ? route.found(argument)
					: isModelAttribute(parameter) ? route.foundInField(argument) : null);
		}
		return argument;
	}

	/** Another resolver may supply an object with such a field, such as the user. */
	private boolean isModelAttribute(MethodParameter parameter) {
		return this.others.getResolvers()
			.stream()
			.filter((resolver) -> resolver.supportsParameter(parameter))
			.findFirst()
			.orElse(null) instanceof ModelAttributeMethodProcessor;
	}

}

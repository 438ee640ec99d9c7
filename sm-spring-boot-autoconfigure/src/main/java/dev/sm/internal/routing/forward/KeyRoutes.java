package dev.sm.internal.routing.forward;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import dev.sm.internal.routing.key.RequestKey;
import dev.sm.routing.web.ShardKey;
import org.jspecify.annotations.Nullable;

import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.MethodParameter;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.expression.BeanResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ValueConstants;
import org.springframework.web.method.HandlerMethod;

/**
 * Cache of the routes that {@link ShardKey} defines on controller methods. Thread-safe.
 */
public final class KeyRoutes {

	private final Map<Handler, Optional<KeyRoute>> routes = new ConcurrentHashMap<>();

	private final ParameterNameDiscoverer names = new DefaultParameterNameDiscoverer();

	private final BeanResolver beans;

	public KeyRoutes(BeanResolver beans) {
		this.beans = beans;
	}

	/**
	 * Returns the route of a controller method.
	 * @return its route, or {@code null} if any instance may serve it
	 * @throws IllegalStateException if its annotations are invalid
	 */
	public @Nullable KeyRoute of(HandlerMethod method) {
		// not the method itself, because it refers to its controller, which may differ
		// each time
		Handler handler = new Handler(method.getBeanType(), method.getMethod());
		Optional<KeyRoute> route = this.routes.get(handler);
		if (route == null) {
			route = Optional.ofNullable(read(method));
			this.routes.put(handler, route);
		}
		return route.orElse(null);
	}

	/**
	 * Returns the handler mappings that may find a method with a key. Those after the
	 * last one with such a method cannot.
	 * @param methods returns the methods of a mapping; none for other handlers
	 * @return the first mappings, possibly none
	 */
	public static <M> List<M> needed(List<M> mappings, Function<M, Collection<HandlerMethod>> methods) {
		int needed = mappings.size();
		while (needed > 0 && methods.apply(mappings.get(needed - 1)).stream().noneMatch(KeyRoutes::isOn)) {
			needed--;
		}
		return List.copyOf(mappings.subList(0, needed));
	}

	/** Whether a method or one of its parameters has the annotation. */
	public static boolean isOn(HandlerMethod method) {
		return method.hasMethodAnnotation(ShardKey.class) || Arrays.stream(method.getMethodParameters())
			.anyMatch((parameter) -> parameter.hasParameterAnnotation(ShardKey.class));
	}

	private @Nullable KeyRoute read(HandlerMethod method) {
		List<KeyRoute> found = new ArrayList<>();
		ShardKey annotation = method.getMethodAnnotation(ShardKey.class);
		if (annotation != null) {
			found.add(route(annotation, annotation.value(), method));
		}
		for (MethodParameter parameter : method.getMethodParameters()) {
			ShardKey key = parameter.getParameterAnnotation(ShardKey.class);
			if (key != null) {
				parameter.initParameterNameDiscovery(this.names);
				found.add(key.value().isEmpty() ? asGiven(route(key, place(parameter, method), method), parameter)
						: route(key, key.value(), method));
			}
		}
		if (found.size() > 1) {
			throw new IllegalStateException(method + " must have one @ShardKey (had " + found.size() + ")");
		}
		return found.isEmpty() ? null : found.get(0);
	}

	private KeyRoute route(ShardKey annotation, String place, HandlerMethod method) {
		try {
			return new KeyRoute(annotation.service(), RequestKey.parse(place, this.beans), annotation.shardId(),
					annotation.standbys(), annotation.idempotencyKey());
		}
		catch (IllegalArgumentException ex) {
			throw new IllegalStateException(
					"@ShardKey on " + method + " does not say where the key is: " + ex.getMessage(), ex);
		}
	}

	/**
	 * Applies the conversion of the method's parameter: its default value, and one
	 * spelling of each number or constant.
	 */
	private static KeyRoute asGiven(KeyRoute route, MethodParameter parameter) {
		String missing = defaultValue(parameter);
		Class<?> type = parameter.getParameterType();
		boolean spelled = ClassUtils.isPrimitiveOrWrapper(type) || Number.class.isAssignableFrom(type) || type.isEnum()
				|| type == UUID.class;
		RequestKey key = (request) -> {
			String text = route.key().of(request);
			String given = (missing != null && !StringUtils.hasLength(text)) ? missing : text;
			return (spelled && given != null) ? spelled(given, type) : given;
		};
		return new KeyRoute(route.service(), key, route.shardId(), route.standbys(), route.idempotencyKey());
	}

	private static String spelled(String text, Class<?> type) {
		try {
			Object given = DefaultConversionService.getSharedInstance().convert(text, type);
			return (given instanceof Enum<?> constant) ? constant.name() : String.valueOf(given);
		}
		catch (ConversionException ex) {
			// the method is not called with it
			return text;
		}
	}

	private static @Nullable String defaultValue(MethodParameter parameter) {
		RequestParam param = parameter.getParameterAnnotation(RequestParam.class);
		RequestHeader header = parameter.getParameterAnnotation(RequestHeader.class);
		String value = (param != null) ? param.defaultValue()
				: (header != null) ? header.defaultValue() : ValueConstants.DEFAULT_NONE;
		return value.equals(ValueConstants.DEFAULT_NONE) ? null : value;
	}

	private static String place(MethodParameter parameter, HandlerMethod method) {
		PathVariable variable = parameter.getParameterAnnotation(PathVariable.class);
		if (variable != null) {
			return "path:" + name(variable, parameter);
		}
		RequestHeader header = parameter.getParameterAnnotation(RequestHeader.class);
		if (header != null) {
			return "header:" + name(header, parameter);
		}
		RequestParam param = parameter.getParameterAnnotation(RequestParam.class);
		if (param != null) {
			return "param:" + name(param, parameter);
		}
		CookieValue cookie = parameter.getParameterAnnotation(CookieValue.class);
		if (cookie != null) {
			return "cookie:" + name(cookie, parameter);
		}
		throw new IllegalStateException("the parameter of " + method
				+ " that is marked @ShardKey must be a @PathVariable, @RequestParam, @RequestHeader or @CookieValue");
	}

	private static String name(Annotation annotation, MethodParameter parameter) {
		Map<String, Object> attributes = AnnotatedElementUtils.findMergedAnnotationAttributes(parameter.getParameter(),
				annotation.annotationType(), false, false);
		Object name = (attributes != null) ? attributes.get("name") : null;
		return (name instanceof String text && StringUtils.hasText(text)) ? text
				: String.valueOf(parameter.getParameterName());
	}

	/** A method of a type of controller. */
	private record Handler(Class<?> controller, Method method) {

	}

}

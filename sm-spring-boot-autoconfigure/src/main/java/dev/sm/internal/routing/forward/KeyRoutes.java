package dev.sm.internal.routing.forward;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;

import dev.sm.internal.routing.key.RequestKey;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.convert.support.DefaultConversionService;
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

	private static final Map<Class<? extends Annotation>, String> PLACES = Map.of(PathVariable.class, "path",
			RequestParam.class, "param", RequestHeader.class, "header", CookieValue.class, "cookie");

	private final Map<Handler, Optional<KeyRoute>> routes = new ConcurrentHashMap<>();

	private final ConfigurableBeanFactory beans;

	private final ConversionService conversion;

	/**
	 * Creates an empty cache.
	 * @param conversion the name of the bean that converts the arguments of controllers
	 */
	public KeyRoutes(ConfigurableBeanFactory beans, String conversion) {
		this.beans = beans;
		this.conversion = beans.containsBean(conversion) ? beans.getBean(conversion, ConversionService.class)
				: DefaultConversionService.getSharedInstance();
	}

	/**
	 * Returns the route of a handler.
	 * @return its route, or {@code null} if it has no {@link ShardKey}
	 * @throws IllegalStateException if its annotations are invalid
	 */
	public @Nullable KeyRoute of(@Nullable Object handler) {
		if (!(handler instanceof HandlerMethod method)) {
			return null;
		}
		// not the method itself, because it refers to its controller, which may differ
		// each time
		return this.routes
			.computeIfAbsent(new Handler(method.getBeanType(), method.getMethod()),
					(absent) -> Optional.ofNullable(read(method)))
			.orElse(null);
	}

	/** Whether a parameter is the key of a method that was passed to this cache. */
	public boolean isKey(MethodParameter parameter) {
		return this.routes.values()
			.stream()
			.flatMap(Optional::stream)
			.anyMatch((route) -> parameter.equals(route.parameter()));
	}

	/**
	 * Checks the annotations of a method.
	 * @param patterns the paths that it is mapped to
	 * @throws IllegalStateException if they are invalid
	 */
	public void check(HandlerMethod method, Collection<String> patterns) {
		KeyRoute route = of(method);
		if (route == null) {
			return;
		}
		ShardKey onMethod = method.getMethodAnnotation(ShardKey.class);
		String place = (onMethod != null) ? onMethod.value()
				: String.valueOf(place(Objects.requireNonNull(route.parameter())));
		if (place.matches("path:\\D.*")) {
			String name = place.substring("path:".length()).strip();
			if (patterns.stream().noneMatch(Pattern.compile("\\{\\*?" + Pattern.quote(name) + "[:}]").asPredicate())) {
				throw invalid(method, "names the path variable '" + name + "', but the path is " + patterns
						+ ". Use the name that the path has");
			}
		}
		for (MethodParameter parameter : method.getMethodParameters()) {
			if (route.standbys() && parameter.getParameterType() == Shard.class && !parameter.isOptional()) {
				throw invalid(method, "lets standbys serve, which hold no shard. Mark the Shard parameter @Nullable");
			}
		}
	}

	/**
	 * Returns the handler mappings that may find a method with a key. Those after the
	 * last one with such a method cannot.
	 * @param methods returns the methods of a mapping; none for other handlers
	 * @return the first mappings, possibly none
	 */
	public <M> List<M> needed(List<M> mappings, Function<M, Collection<HandlerMethod>> methods) {
		int needed = mappings.size();
		while (needed > 0 && methods.apply(mappings.get(needed - 1)).stream().allMatch((each) -> of(each) == null)) {
			needed--;
		}
		return List.copyOf(mappings.subList(0, needed));
	}

	private @Nullable KeyRoute read(HandlerMethod method) {
		List<KeyRoute> found = new ArrayList<>();
		ShardKey onMethod = method.getMethodAnnotation(ShardKey.class);
		if (onMethod != null) {
			// a parameter with the same value decides how it is spelled
			found.add(route(method, onMethod, onMethod.value(),
					Arrays.stream(method.getMethodParameters())
						.filter((each) -> isAt(each, onMethod.value()) && isOneValue(each))
						.findFirst()
						.orElse(null)));
		}
		for (MethodParameter parameter : method.getMethodParameters()) {
			ShardKey key = parameter.getParameterAnnotation(ShardKey.class);
			if (key == null) {
				continue;
			}
			String place = place(parameter);
			if (place == null || !key.value().isEmpty()) {
				throw invalid(method, "must be on a @PathVariable, @RequestParam, @RequestHeader or @CookieValue, "
						+ "and have no value there. The key cannot be in the body");
			}
			if (!isOneValue(parameter)) {
				throw invalid(method, "is on a " + parameter.getGenericParameterType().getTypeName()
						+ ". A key is one value, whose toString() is the same on every instance, such as a String");
			}
			found.add(route(method, key, place, parameter));
		}
		if (found.size() > 1) {
			throw invalid(method, "occurs " + found.size() + " times. A request has one owner, so keep one");
		}
		return found.isEmpty() ? null : found.get(0);
	}

	private KeyRoute route(HandlerMethod method, ShardKey key, String place, @Nullable MethodParameter parameter) {
		RequestKey sent;
		try {
			sent = RequestKey.parse(place, new BeanFactoryResolver(this.beans));
		}
		catch (IllegalArgumentException ex) {
			throw invalid(method, "does not say where the key is: " + ex.getMessage());
		}
		return new KeyRoute(key.service(), (parameter != null) ? asGiven(sent, parameter) : sent, key.shardId(),
				key.standbys(), key.idempotencyKey(), parameter);
	}

	/**
	 * Predicts the argument from its default value and its conversion. The owner checks
	 * the real one.
	 */
	private RequestKey asGiven(RequestKey sent, MethodParameter parameter) {
		String missing = source(parameter).flatMap((source) -> source.getValue("defaultValue", String.class))
			.filter((value) -> !value.equals(ValueConstants.DEFAULT_NONE))
			.map(new EmbeddedValueResolver(this.beans)::resolveStringValue)
			.orElse(null);
		TypeDescriptor from = TypeDescriptor.valueOf(String.class);
		TypeDescriptor to = new TypeDescriptor(parameter);
		boolean converts = this.conversion.canConvert(from, to);
		return (request) -> {
			String text = sent.of(request);
			String given = (missing != null && !StringUtils.hasLength(text)) ? missing : text;
			try {
				return (converts && given != null) ? KeyRoute.keyOf(this.conversion.convert(given, from, to)) : given;
			}
			catch (ConversionException ex) {
				// any instance can answer with status 400
				return null;
			}
		};
	}

	private static boolean isOneValue(MethodParameter parameter) {
		Class<?> type = parameter.nestedIfOptional().getNestedParameterType();
		if (type.isPrimitive() || type == Object.class) {
			return true;
		}
		boolean many = type.isArray() || Iterable.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
		boolean wrapped = type.getName().matches("(jakarta|org\\.springframework)\\..*(Cookie|Part|File|Headers)");
		return !many && !wrapped && (Modifier.isAbstract(type.getModifiers())
				|| ClassUtils.getMethod(type, "toString").getDeclaringClass() != Object.class);
	}

	private static boolean isAt(MethodParameter parameter, String place) {
		return place.startsWith("header:") ? place.equalsIgnoreCase(place(parameter)) : place.equals(place(parameter));
	}

	private static @Nullable String place(MethodParameter parameter) {
		parameter.initParameterNameDiscovery(new DefaultParameterNameDiscoverer());
		return source(parameter)
			.map((source) -> PLACES.get(source.getType()) + ":"
					+ (source.getString("name").isEmpty() ? parameter.getParameterName() : source.getString("name")))
			.orElse(null);
	}

	/** Returns the annotation that says where a value is, also that of an interface. */
	private static Optional<MergedAnnotation<Annotation>> source(MethodParameter parameter) {
		return MergedAnnotations.from(parameter.getParameterAnnotations())
			.stream()
			.filter((annotation) -> PLACES.containsKey(annotation.getType()))
			.findFirst();
	}

	private static IllegalStateException invalid(HandlerMethod method, String problem) {
		return new IllegalStateException("@ShardKey of " + method + " " + problem);
	}

	/** A method of a type of controller. */
	private record Handler(Class<?> controller, Method method) {

	}

}

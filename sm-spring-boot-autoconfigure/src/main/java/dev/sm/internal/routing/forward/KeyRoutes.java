package dev.sm.internal.routing.forward;

import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import dev.sm.internal.routing.InvalidShardKeyException;
import dev.sm.internal.routing.key.KeyPlace;
import dev.sm.internal.routing.key.RequestKey;
import dev.sm.internal.routing.key.RequestView;
import dev.sm.internal.routing.key.UnclearKeyException;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.BeanUtils;
import org.springframework.beans.SimpleTypeConverter;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.BeanExpressionException;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.http.server.PathContainer;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ValueConstants;
import org.springframework.web.method.HandlerMethod;

/**
 * Routes of an application: those that {@link ShardKey} defines on controller methods,
 * and the configured ones. Thread-safe.
 */
public final class KeyRoutes {

	private static final Map<Class<? extends Annotation>, String> PLACES = Map.of(PathVariable.class, "path",
			RequestParam.class, "param", RequestHeader.class, "header", CookieValue.class, "cookie");

	private static final String REPOSITORY = "org.springframework.data.repository.Repository";

	private static final Logger logger = LoggerFactory.getLogger(KeyRoutes.class);

	private final Map<Handler, Optional<KeyRoute>> routes = new ConcurrentHashMap<>();

	private final Map<Binding, KeyRoute> bound = new ConcurrentHashMap<>();

	private final Set<KeyPlace> warned = ConcurrentHashMap.newKeySet();

	private final List<PathRoute> configured;

	private final Set<PathRoute> used = ConcurrentHashMap.newKeySet();

	private final ConfigurableListableBeanFactory beans;

	private final ConversionService conversion;

	/**
	 * Creates the routes.
	 * @param conversion the name of the bean that converts the arguments of controllers
	 */
	public KeyRoutes(ConfigurableListableBeanFactory beans, String conversion, List<PathRoute> configured) {
		this.configured = List.copyOf(configured);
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

	/** Whether there are configured routes. */
	public boolean hasConfigured() {
		return !this.configured.isEmpty();
	}

	/**
	 * Finds the route of a request: that of its method's annotation, or else the first
	 * configured one that matches the path and finds a key.
	 * @param path the path within the application, or {@code null} if it is unknown
	 * @param views returns a view of the request with some path variables
	 * @return the route, or {@code null} if none applies
	 */
	public @Nullable Match match(Mapped mapped, @Nullable PathContainer path,
			Function<Map<String, ?>, RequestView> views) {
		KeyRoute annotated = of(mapped.handler());
		if (annotated != null) {
			return new Match(bind(annotated, null, mapped), views.apply(mapped.variables()), false);
		}
		Match first = null;
		for (PathRoute each : this.configured) {
			Map<String, String> variables = (path != null) ? each.match(path) : null;
			if (variables == null) {
				continue;
			}
			KeyRoute route = bind(each.route(), each.pattern().getPatternString(), mapped);
			Match match = new Match(route, views.apply(route.isArgument() ? mapped.variables() : variables), true);
			if (match.mayHaveKey()) {
				return match;
			}
			first = (first != null) ? first : match;
		}
		if (first != null) {
			warnOfMissingKey(first.request(), "a route of 'sm.routing.forward.routes'", first.route().place());
		}
		return first;
	}

	/**
	 * Returns a route for the parameter through which a method gets its key, if any.
	 * @param own the pattern of a configured route, or {@code null}
	 */
	private KeyRoute bind(KeyRoute route, @Nullable String own, Mapped mapped) {
		if (route.parameter() != null || route.place().name().isEmpty()
				|| !(mapped.handler() instanceof HandlerMethod method)) {
			return route;
		}
		String pattern = Objects.toString(mapped.pattern(), "");
		return this.bound.computeIfAbsent(
				new Binding(route, new Handler(method.getBeanType(), method.getMethod()), pattern),
				(absent) -> bind(route, route.place().in((own != null) ? own : pattern, pattern), method));
	}

	private KeyRoute bind(KeyRoute route, KeyPlace place, HandlerMethod method) {
		for (MethodParameter parameter : method.getMethodParameters()) {
			KeyPlace source = place(parameter);
			if (source == null && isPlain(parameter)) {
				source = new KeyPlace("param", String.valueOf(parameter.getParameterName()));
			}
			// not an entity that a converter loads, whose toString() is no key
			if (source != null && source.isSame(place)
					&& isSimple(parameter.nestedIfOptional().getNestedParameterType())) {
				return route.to(asGiven(RequestKey.parse(place.toString()), parameter), parameter, null);
			}
		}
		for (MethodParameter parameter : method.getMethodParameters()) {
			Class<?> attribute = attributeType(parameter).toClass();
			// Spring binds no cookies to fields
			Field field = (isPlain(parameter) && !place.kind().equals("cookie")
					&& !attribute.getName().matches("(java|jakarta|org\\.springframework)\\..*"))
							? ReflectionUtils.findField(attribute, place.name()) : null;
			if (field != null && !Modifier.isStatic(field.getModifiers()) && isSimple(field.getType())
					&& field.trySetAccessible()) {
				return route.to(route.key(), parameter, field);
			}
		}
		return route;
	}

	/** Returns the type of a model attribute, without a wrapper around it. */
	public static ResolvableType attributeType(MethodParameter parameter) {
		ResolvableType type = ResolvableType.forMethodParameter(parameter);
		return (type.toClass() == Optional.class
				|| ReactiveAdapterRegistry.getSharedInstance().getAdapter(type.toClass()) != null) ? type.getGeneric()
						: type;
	}

	/** Whether a parameter may have a key, under any route. */
	public boolean mayBeKey(MethodParameter parameter) {
		return (hasConfigured() || this.routes.values().stream().anyMatch(Optional::isPresent))
				&& (source(parameter).isPresent() || isPlain(parameter));
	}

	/** Whether Spring binds a parameter by its name, or those of its fields. */
	private static boolean isPlain(MethodParameter parameter) {
		return parameter.hasParameterAnnotation(ModelAttribute.class)
				|| Arrays.stream(parameter.getParameterAnnotations())
					.allMatch((each) -> each.annotationType()
						.getName()
						.matches(".*\\.((validation|validator|format|swagger|springdoc)\\..*|Nullable|NonNull)"));
	}

	private static boolean isSimple(Class<?> type) {
		// the text of a Date depends on the time zone
		return BeanUtils.isSimpleValueType(type) && !Date.class.isAssignableFrom(type);
	}

	/**
	 * Checks the annotations of a method.
	 * @param patterns the paths that it is mapped to
	 * @throws IllegalStateException if they are invalid
	 */
	public void check(HandlerMethod method, Collection<String> patterns) {
		this.configured.stream()
			.filter((each) -> patterns.stream()
				.anyMatch((pattern) -> KeyPlace.mayOverlap(pattern, each.pattern().getPatternString())))
			.forEach(this.used::add);
		KeyRoute route = of(method);
		if (route == null) {
			return;
		}
		try {
			route.place().check(patterns);
		}
		catch (IllegalArgumentException ex) {
			throw invalid(method, String.valueOf(ex.getMessage()));
		}
		RequestMapping mapping = method.getMethodAnnotation(RequestMapping.class);
		if (route.standbys() && mapping != null && mapping.method().length > 0
				&& Arrays.stream(mapping.method()).allMatch((verb) -> verb.name().matches("POST|PUT|PATCH|DELETE"))) {
			throw invalid(method,
					"lets standbys serve, but they only serve safe methods, such as GET. Remove 'standbys'");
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
		while (needed > 0 && methods.apply(mappings.get(needed - 1))
			.stream()
			.noneMatch((each) -> hasConfigured() || of(each) != null)) {
			needed--;
		}
		return List.copyOf(mappings.subList(0, needed));
	}

	/**
	 * Warns of the routes that apply to none of the {@linkplain #check checked} methods.
	 */
	public void warnOfUnused() {
		this.configured.stream()
			.filter((route) -> !this.used.contains(route))
			.forEach((route) -> logger
				.warn("The route '{}' of 'sm.routing.forward.routes' matches no method of a controller. "
						+ "Correct its path, and leave out the context path. Ignore this if it is for a servlet, a router function or a WebSocket",
						route.pattern().getPatternString()));
	}

	private @Nullable KeyRoute read(HandlerMethod method) {
		List<KeyRoute> found = new ArrayList<>();
		ShardKey onMethod = method.getMethodAnnotation(ShardKey.class);
		if (onMethod != null) {
			found.add(route(method, onMethod, resolve(onMethod.value()), null));
		}
		for (MethodParameter parameter : method.getMethodParameters()) {
			ShardKey key = parameter.getParameterAnnotation(ShardKey.class);
			if (key == null) {
				continue;
			}
			KeyPlace place = place(parameter);
			if (place == null || !key.value().isEmpty()) {
				throw invalid(method, "must be on a @PathVariable, @RequestParam, @RequestHeader or @CookieValue, "
						+ "and have no value there. The key cannot be in the body");
			}
			if (isEntity(parameter.nestedIfOptional().getNestedParameterType())) {
				throw invalid(method, "is on an entity, whose toString() may change with its data. "
						+ "Take its id as the parameter, or put @ShardKey(\"" + place + "\") on the method");
			}
			if (!isOneValue(parameter)) {
				throw invalid(method, "is on a "
						+ GenericTypeResolver.resolveType(parameter.getGenericParameterType(), method.getBeanType())
							.getTypeName()
						+ ". A key is one value, whose toString() is the same on every instance and in every time zone, such as a String or a LocalDate");
			}
			try {
				defaultOf(parameter);
			}
			catch (BeanExpressionException ex) {
				throw invalid(method, "has a 'defaultValue' that fails outside a request ("
						+ ex.getMostSpecificCause().getMessage() + "). Use a constant, or require the key");
			}
			found.add(route(method, key, place.toString(), parameter));
		}
		if (found.size() > 1) {
			throw invalid(method, "occurs " + found.size() + " times. A request has one owner, so keep one");
		}
		return found.isEmpty() ? null : found.get(0);
	}

	private KeyRoute route(HandlerMethod method, ShardKey key, String place, @Nullable MethodParameter parameter) {
		RequestKey sent;
		try {
			sent = RequestKey.parse(place, this.beans);
		}
		catch (IllegalArgumentException ex) {
			throw invalid(method, "does not say where the key is: " + ex.getMessage());
		}
		String header = resolve(key.idempotencyKey());
		if (!header.isEmpty() && !KeyPlace.isHeader(header)) {
			throw invalid(method, "has the idempotencyKey '" + header + "'. Name a header, such as 'Idempotency-Key'");
		}
		return new KeyRoute(resolve(key.service()),
				(parameter != null) ? asGiven(sent, parameter) : warningIfMissing(sent, place), key.shardId(),
				key.standbys(), header, KeyPlace.of(place), parameter, null);
	}

	/** Only a request shows that the name of a header or parameter is misspelt. */
	private RequestKey warningIfMissing(RequestKey sent, String place) {
		return (request) -> {
			String key = sent.of(request);
			if (key == null) {
				warnOfMissingKey(request, "a method with @ShardKey", KeyPlace.of(place));
			}
			return key;
		};
	}

	private void warnOfMissingKey(RequestView request, String source, KeyPlace place) {
		// a preflight request has neither cookies nor headers of the application
		if (!request.method().equals("OPTIONS") && this.warned.add(place)) {
			logger.warn("A request matches {}, but has no key in '{}'. Any instance serves such requests", source,
					place);
		}
	}

	private String resolve(String placeholders) {
		return Objects.requireNonNullElse(this.beans.resolveEmbeddedValue(placeholders), "");
	}

	/**
	 * Predicts the argument from its default value and its conversion. The owner checks
	 * the real one.
	 */
	private RequestKey asGiven(RequestKey sent, MethodParameter parameter) {
		TypeDescriptor from = TypeDescriptor.valueOf(String.class);
		TypeDescriptor to = new TypeDescriptor(parameter);
		Function<String, @Nullable Object> convert = this.conversion.canConvert(from, to) ? (text) -> convert(text, to)
				: (text) -> text;
		boolean joins = parameter.nestedIfOptional().getNestedParameterType() == String.class;
		return (request) -> {
			String text;
			try {
				text = sent.of(request);
			}
			catch (UnclearKeyException ex) {
				// Spring gives a String all values, and other types the first one
				text = ex.values().isEmpty() ? null : joins ? String.join(",", ex.values()) : ex.values().get(0);
			}
			String given = StringUtils.hasLength(text) ? text : defaultOf(parameter).orElse(text);
			try {
				// Spring also takes the default for a text that converts to null
				return RequestKey.textOf(Optional.ofNullable(given)
					.map(convert)
					.or(() -> defaultOf(parameter).map(convert))
					.orElse(null));
			}
			catch (TypeMismatchException ex) {
				// any instance can answer with status 400
				return null;
			}
		};
	}

	/** Converts as Spring's binder does, which falls back to property editors. */
	private @Nullable Object convert(String text, TypeDescriptor to) {
		SimpleTypeConverter converter = new SimpleTypeConverter();
		converter.setConversionService(this.conversion);
		return converter.convertIfNecessary(text, to.getType(), to);
	}

	/** Spring evaluates an expression anew for each request. */
	private Optional<String> defaultOf(MethodParameter parameter) {
		return source(parameter).flatMap((source) -> source.getValue("defaultValue", String.class))
			.filter((value) -> !value.equals(ValueConstants.DEFAULT_NONE))
			.map(new EmbeddedValueResolver(this.beans)::resolveStringValue)
			.or(() -> Optional.ofNullable((parameter.getParameterType() == boolean.class) ? "false" : null));
	}

	/** Whether a type is mapped to a database, or has a repository of Spring Data. */
	private boolean isEntity(Class<?> type) {
		if (isSimple(type)) {
			return false;
		}
		List<Annotation> annotations = new ArrayList<>(List.of(type.getAnnotations()));
		ReflectionUtils.doWithFields(type, (field) -> annotations.addAll(List.of(field.getAnnotations())));
		if (annotations.stream()
			.anyMatch((each) -> each.annotationType()
				.getName()
				.matches(
						"jakarta\\.persistence\\.(Entity|MappedSuperclass)|org\\.springframework\\.data\\..*\\.(Id|Table|Document)"))) {
			return true;
		}
		if (!ClassUtils.isPresent(REPOSITORY, this.beans.getBeanClassLoader())) {
			return false;
		}
		Class<?> repository = ClassUtils.resolveClassName(REPOSITORY, this.beans.getBeanClassLoader());
		return Arrays.stream(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.beans, repository))
			.map((name) -> ResolvableType.forClass(this.beans.getType(name)).as(repository).getGeneric(0).toClass())
			.anyMatch((entity) -> entity != Object.class && entity.isAssignableFrom(type));
	}

	private static boolean isOneValue(MethodParameter parameter) {
		Class<?> type = parameter.nestedIfOptional().getNestedParameterType();
		boolean many = Iterable.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
		boolean wrapped = type.getName().matches("(jakarta|org\\.springframework)\\..*(Cookie|Part|File|Headers)");
		return !many && !wrapped && hasStableText(type, new HashSet<>());
	}

	private static boolean hasStableText(Class<?> type, Set<Class<?>> seen) {
		if (type.isArray() || Date.class.isAssignableFrom(type) || type == Set.class || type == Map.class
				|| Calendar.class.isAssignableFrom(type)) {
			return false;
		}
		if (type.isPrimitive() || type == Object.class || Modifier.isAbstract(type.getModifiers()) || !seen.add(type)) {
			return true;
		}
		Method toString = ClassUtils.getMethod(type, "toString");
		// the compiler's method is final, and prints each component
		return (type.isRecord() && Modifier.isFinal(toString.getModifiers()))
				? Arrays.stream(type.getRecordComponents()).allMatch((each) -> hasStableText(each.getType(), seen))
				: toString.getDeclaringClass() != Object.class;
	}

	private @Nullable KeyPlace place(MethodParameter parameter) {
		parameter.initParameterNameDiscovery(new DefaultParameterNameDiscoverer());
		return source(parameter).map((source) -> {
			String name = source.getString("name");
			return new KeyPlace(Objects.requireNonNull(PLACES.get(source.getType())), String.valueOf(name.isEmpty()
					? parameter.getParameterName() : new EmbeddedValueResolver(this.beans).resolveStringValue(name)));
		}).orElse(null);
	}

	/** Returns the annotation that says where a value is, also that of an interface. */
	private static Optional<MergedAnnotation<Annotation>> source(MethodParameter parameter) {
		return MergedAnnotations.from(parameter.getParameterAnnotations())
			.stream()
			.filter((annotation) -> PLACES.containsKey(annotation.getType()))
			.findFirst();
	}

	private static IllegalStateException invalid(HandlerMethod method, String problem) {
		return new InvalidShardKeyException(method.getMethod(), problem + ".");
	}

	/**
	 * Result of Spring's handler mapping.
	 *
	 * @param pattern the pattern that has matched, with its text as {@code toString()}
	 * @param variables the variables of that pattern
	 */
	public record Mapped(@Nullable Object handler, @Nullable Object pattern, Map<String, ?> variables) {

		/** For a request that Spring does not map. */
		public static final Mapped NONE = new Mapped(null, null, Map.of());

	}

	/**
	 * Route that applies to a request.
	 *
	 * @param configured whether it comes from the configuration
	 */
	public record Match(KeyRoute route, RequestView request, boolean configured) {

		/**
		 * Returns the key, or {@code null} if there is none.
		 * @throws UnclearKeyException if the handler may read another one
		 */
		public KeyRoute.@Nullable Found find() {
			return this.route.find(this.request);
		}

		private boolean mayHaveKey() {
			try {
				return find() != null;
			}
			catch (UnclearKeyException ex) {
				return true;
			}
		}

	}

	/** A route at one pattern of a method. */
	private record Binding(KeyRoute route, Handler handler, String pattern) {

	}

	/** A method of a type of controller. */
	private record Handler(Class<?> controller, Method method) {

	}

}

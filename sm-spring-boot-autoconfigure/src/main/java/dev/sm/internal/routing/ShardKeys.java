package dev.sm.internal.routing;

import java.lang.annotation.Annotation;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

import dev.sm.internal.ownership.ApplicationClasses;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.stereotype.Controller;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Uses of {@link ShardKey} in an application. Needs no web framework, and creates no
 * bean.
 *
 * @param services the services that the annotations name; empty if there is none
 * @param standbys by service, a method that standbys may serve
 * @param uuids by service, a method that takes the id of a shard as a UUID
 * @param needRoutes the request mappings that need a {@link Shard} and have no annotation
 */
public record ShardKeys(Set<String> services, Map<String, Method> standbys, Map<String, Method> uuids,
		List<Method> needRoutes) {

	/**
	 * Finds the annotations.
	 * @param own the service of annotations that name none
	 * @param known the services of the application, or {@code null} to accept any
	 * @throws IllegalStateException if one of them can have no effect
	 */
	public static ShardKeys of(ConfigurableListableBeanFactory beans, String own, @Nullable Set<String> known) {
		Set<String> services = new TreeSet<>();
		Map<String, Method> standbys = new TreeMap<>();
		Map<String, Method> uuids = new TreeMap<>();
		List<Method> needRoutes = new ArrayList<>();
		for (String name : beans.getBeanDefinitionNames()) {
			Class<?> type = beans.getBeanDefinition(name).isAbstract() ? null : beans.getType(name, false);
			Class<?> user = ClassUtils.getUserClass((type != null) ? type : Object.class);
			boolean controller = AnnotatedElementUtils.hasAnnotation(user, Controller.class);
			constructors(user).filter((each) -> keys(each).findAny().isPresent()).findFirst().ifPresent((each) -> {
				throw new InvalidShardKeyException(each, "has no effect in a constructor",
						"Move it to the controller's method that receives the request.");
			});
			for (Method method : methods(user)) {
				if (controller && isMapping(method)) {
					checkArguments(method);
					if (needsRoute(new AnnotatedMethod(AopUtils.getMostSpecificMethod(method, user)))) {
						needRoutes.add(method);
					}
				}
				// a client may share an interface with the controller
				if (!controller && method.getDeclaringClass().isInterface() && keys(method).findAny().isPresent()
						&& isMapping(method)) {
					continue;
				}
				keys(method).forEach((key) -> {
					String named = beans.resolveEmbeddedValue(key.service());
					String service = StringUtils.hasLength(named) ? named : own;
					check(AopUtils.getMostSpecificMethod(method, user), controller, beans.getBeanClassLoader());
					if (known != null && !known.contains(service)) {
						throw new InvalidShardKeyException(method,
								"names the service '" + service + "', but this application takes part in " + known,
								"Set 'sm.shards.services." + service + ".count', or name another service.");
					}
					services.add(service);
					if (key.standbys()) {
						standbys.put(service, method);
					}
					if (key.shardId() && Stream.of(method.getParameters())
						.anyMatch((each) -> each.getType() == UUID.class && each.isAnnotationPresent(ShardKey.class))) {
						uuids.put(service, method);
					}
				});
			}
		}
		return new ShardKeys(services, standbys, uuids, needRoutes);
	}

	private static boolean needsRoute(AnnotatedMethod mapping) {
		List<MethodParameter> parameters = List.of(mapping.getMethodParameters());
		return parameters.stream().anyMatch((each) -> each.getParameterType() == Shard.class && !each.isOptional())
				&& !mapping.hasMethodAnnotation(ShardKey.class)
				&& parameters.stream().noneMatch((each) -> each.hasParameterAnnotation(ShardKey.class));
	}

	private static void checkArguments(Method mapping) {
		if (Stream.of(mapping.getParameters())
			.anyMatch((each) -> each.getType() == Optional.class
					&& ResolvableType.forType(each.getParameterizedType()).resolveGeneric() == Shard.class)) {
			throw new InvalidShardKeyException(mapping, "supplies no Optional<Shard>", "Take a @Nullable Shard.");
		}
		Set<Class<?>> types = new LinkedHashSet<>();
		Stream.of(mapping.getGenericParameterTypes()).forEach((type) -> addParts(type, types));
		types.stream()
			.flatMap((type) -> Stream.concat(methods(type).stream(), constructors(type)))
			.filter((method) -> keys(method).findAny().isPresent())
			.findFirst()
			.ifPresent((method) -> {
				throw new InvalidShardKeyException(method,
						"has no effect inside an argument of '" + mapping.getName() + "'",
						"Move it to a @PathVariable, @RequestParam, @RequestHeader or @CookieValue of that method.");
			});
	}

	/** Adds a class, its type arguments, and the components of a record. */
	private static void addParts(Type type, Set<Class<?>> parts) {
		if (type instanceof ParameterizedType generic) {
			addParts(generic.getRawType(), parts);
			Stream.of(generic.getActualTypeArguments()).forEach((each) -> addParts(each, parts));
		}
		else if (type instanceof Class<?> array && array.isArray()) {
			addParts(array.getComponentType(), parts);
		}
		else if (type instanceof Class<?> plain && parts.add(plain) && plain.isRecord()) {
			Stream.of(plain.getRecordComponents()).forEach((each) -> addParts(each.getGenericType(), parts));
		}
	}

	private static List<Method> methods(@Nullable Class<?> type) {
		List<Method> methods = new ArrayList<>();
		if (type == null || !ApplicationClasses.mayBeOne(type)) {
			return methods;
		}
		methods.addAll(List.of(type.getDeclaredMethods()));
		methods.addAll(methods(type.getSuperclass()));
		Arrays.stream(type.getInterfaces()).forEach((each) -> methods.addAll(methods(each)));
		return methods;
	}

	private static Stream<Executable> constructors(Class<?> type) {
		try {
			return ApplicationClasses.mayBeOne(type) ? Stream.of(type.getDeclaredConstructors()) : Stream.empty();
		}
		catch (NoClassDefFoundError ex) {
			// an unused constructor may need an optional library
			return Stream.empty();
		}
	}

	private static Stream<ShardKey> keys(Executable method) {
		Stream<Annotation> onParameters = Arrays.stream(method.getParameterAnnotations()).flatMap(Arrays::stream);
		return Stream.concat(Stream.ofNullable(method.getAnnotation(ShardKey.class)),
				onParameters.filter(ShardKey.class::isInstance).map(ShardKey.class::cast));
	}

	private static void check(Method method, boolean controller, @Nullable ClassLoader loader) {
		if (!controller || !isMapping(method)) {
			throw new InvalidShardKeyException(method,
					"has no effect, because that is no request mapping of a @Controller",
					"Move it to the controller's method that receives the request. Elsewhere, use ShardRouter.");
		}
		if (!ClassUtils.isPresent("org.springframework.web.servlet.DispatcherServlet", loader)
				&& !ClassUtils.isPresent("org.springframework.web.reactive.DispatcherHandler", loader)) {
			throw new InvalidShardKeyException(method, "has no effect, because the application has no web server",
					"Add spring-boot-starter-webmvc or spring-boot-starter-webflux.");
		}
	}

	private static boolean isMapping(Method method) {
		MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
		return annotations.isPresent("org.springframework.web.bind.annotation.RequestMapping")
				|| annotations.isPresent("org.springframework.web.service.annotation.HttpExchange");
	}

}

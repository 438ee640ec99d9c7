package dev.sm.internal.handler;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.job.ShardScheduled;

import org.springframework.aop.support.AopUtils;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ReflectionUtils.MethodFilter;

/**
 * Validated methods of one handler. It finds the annotations on the bean's own class, and
 * calls the methods through its proxy, if there is one.
 */
final class HandlerMethods {

	private final Class<?> type;

	private final Object bean;

	private final Map<HandlerEvent, HandlerMethod> byEvent;

	/**
	 * Finds the methods.
	 * @throws InvalidShardHandlerException if a method is invalid
	 */
	HandlerMethods(Class<?> type, Object bean) {
		this.type = type;
		this.bean = bean;
		this.byEvent = findByEvent();
		checkIds();
	}

	void checkShards(boolean fixed, boolean named) {
		HandlerMethod ids = this.byEvent.get(HandlerEvent.IDS);
		if (ids != null && !named) {
			throw invalid(ids.method(),
					"has @ShardIds, which the declared type of the bean hides. Let its @Bean method return "
							+ this.type.getSimpleName() + ", and use no JDK proxy");
		}
		for (HandlerMethod each : this.byEvent.values()) {
			if (fixed && List.of(each.method().getParameterTypes()).indexOf(UUID.class) == 0) {
				throw invalid(each.method(),
						"takes a UUID, but fixed shards are numbered. Take a long, or name the shards with @ShardIds");
			}
		}
	}

	private void checkIds() {
		HandlerMethod ids = this.byEvent.get(HandlerEvent.IDS);
		if (ids == null) {
			return;
		}
		Class<?> id = ResolvableType.forType(ids.returnType()).getNested(2).toClass();
		if (Map.class.isAssignableFrom(id)) {
			throw invalid(ids.method(), "returns rows. Return their ids, each as a String, number or UUID");
		}
		List<Class<?>> unfit = parameterTypesUnfitFor(id);
		for (Method method : annotatedWith((each) -> AnnotatedElementUtils.hasAnnotation(each, ShardScheduled.class)
				|| Stream.of(HandlerEvent.values()).anyMatch((event) -> event.isOn(each)))) {
			if (method.getParameterCount() > 0 && unfit.contains(method.getParameterTypes()[0])) {
				throw invalid(method, "cannot take the " + id.getSimpleName() + " that @ShardIds returns. Take a "
						+ ((id == UUID.class) ? "UUID" : "long"));
			}
		}
	}

	private static List<Class<?>> parameterTypesUnfitFor(Class<?> idType) {
		if (idType == UUID.class) {
			return List.of(long.class, Long.class);
		}
		return Number.class.isAssignableFrom(idType) ? List.of(UUID.class) : List.of();
	}

	Map<HandlerEvent, HandlerMethod> byEvent() {
		return this.byEvent;
	}

	private Map<HandlerEvent, HandlerMethod> findByEvent() {
		Map<HandlerEvent, HandlerMethod> methods = new EnumMap<>(HandlerEvent.class);
		for (HandlerEvent event : HandlerEvent.values()) {
			List<Method> found = annotatedWith(event::isOn);
			if (found.size() > 1) {
				throw invalid(found.get(1),
						"must not be " + event + " beside '" + describe(found.get(0)) + "'; one method takes an event");
			}
			found.forEach((method) -> methods.put(event, checked(event, method)));
		}
		return methods;
	}

	private List<Method> annotatedWith(MethodFilter filter) {
		return MethodIntrospector.selectMethods(this.type, filter)
			.stream()
			.sorted(Comparator.comparing(HandlerMethods::describe))
			.toList();
	}

	private HandlerMethod checked(HandlerEvent event, Method method) {
		HandlerMethod callable = callable(method);
		String advice = (event == HandlerEvent.ADD || event == HandlerEvent.DROP)
				? ". Keep what the next owner needs in a KeyedState" : "";
		if (!event.takes(method.getParameterTypes())) {
			throw invalid(method, "must take " + event.expectedParameters() + advice);
		}
		if (!event.accepts(method.getReturnType())) {
			throw invalid(method, event + " must return " + event.expectedReturn() + " (was "
					+ method.getReturnType().getSimpleName() + ")" + advice);
		}
		if (ShardResources.leavesTasksRunning(method.getReturnType())) {
			throw invalid(method, ShardResources.TASKS_LEFT_RUNNING);
		}
		return callable;
	}

	private HandlerMethod callable(Method method) {
		int modifiers = method.getModifiers();
		if (Modifier.isPrivate(modifiers) || Modifier.isStatic(modifiers)) {
			throw invalid(method, "must not be " + (Modifier.isPrivate(modifiers) ? "private" : "static"));
		}
		if (AopUtils.isCglibProxy(this.bean) && Modifier.isFinal(modifiers)) {
			throw invalid(method, "must not be final, since the bean is proxied");
		}
		if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(this.type, Async.class)) {
			throw invalid(method, "must not be @Async, because sm has to wait for it. Each call has its own thread");
		}
		return new HandlerMethod(this.bean, invocable(method));
	}

	private Method invocable(Method method) {
		try {
			return AopUtils.selectInvocableMethod(method, this.bean.getClass());
		}
		catch (IllegalStateException ex) {
			throw invalid(method, "must be on an interface of the bean, which has a JDK proxy: " + ex.getMessage());
		}
	}

	private InvalidShardHandlerException invalid(Method method, String reason) {
		return new InvalidShardHandlerException(this.type, describe(method), reason);
	}

	private static String describe(Method method) {
		return method.getName() + Arrays.stream(method.getParameterTypes())
			.map(Class::getSimpleName)
			.collect(Collectors.joining(", ", "(", ")"));
	}

}

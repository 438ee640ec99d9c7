package dev.sm.internal.handler;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.UUID;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.ShardIds;
import dev.sm.handler.ShardLoad;
import dev.sm.shard.Shard;

import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/**
 * Event for which sm calls a handler's method.
 */
enum HandlerEvent {

	PREPARE(OnShardPrepare.class),

	ADD(OnShardAdd.class),

	DROP(OnShardDrop.class),

	LOAD(ShardLoad.class),

	IDS(ShardIds.class);

	private final Class<? extends Annotation> annotation;

	HandlerEvent(Class<? extends Annotation> annotation) {
		this.annotation = annotation;
	}

	boolean accepts(Class<?> returnType) {
		return switch (this) {
			case LOAD -> Number.class.isAssignableFrom(ClassUtils.resolvePrimitiveIfNecessary(returnType));
			case ADD -> returnType == void.class || ShardResources.accepts(returnType);
			case IDS -> ShardIdsMethod.accepts(returnType);
			default -> returnType == void.class;
		};
	}

	/** Whether a method has valid parameters for this event. */
	boolean takes(Class<?>[] parameters) {
		return parameters.length == 0 || (parameters.length == 1 && this != IDS && isShard(parameters[0]));
	}

	String expectedParameters() {
		return (this == IDS) ? "nothing" : "a dev.sm.shard.Shard, its id as a String, long or UUID, or nothing";
	}

	String expectedReturn() {
		return switch (this) {
			case LOAD -> "a number, such as double";
			case ADD ->
				"nothing, or a resource for the time of the ownership: an AutoCloseable, a Lifecycle, a DisposableBean, an"
						+ " ExecutorService or a Collection of these";
			case IDS -> "a Collection, Iterable, Stream or array of ids or of dev.sm.shard.ShardSpec";
			default -> "nothing";
		};
	}

	/** Is cheaper than {@link #isOn}, and looks at no other annotation or method. */
	boolean isDirectlyOn(Method method) {
		return method.isAnnotationPresent(this.annotation);
	}

	boolean isOn(Method method) {
		return AnnotatedElementUtils.hasAnnotation(method, this.annotation);
	}

	@Override
	public String toString() {
		return "@" + this.annotation.getSimpleName();
	}

	private static boolean isShard(Class<?> type) {
		return type == Shard.class || type == String.class || type == long.class || type == Long.class
				|| type == UUID.class;
	}

}

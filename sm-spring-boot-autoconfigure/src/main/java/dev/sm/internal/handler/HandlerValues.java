package dev.sm.internal.handler;

import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.Spliterator;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

import dev.sm.internal.ownership.HandoffBlockedException;
import dev.sm.internal.ownership.PlannedDrop;
import dev.sm.internal.ownership.Tenure;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateValues;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.core.ResolvableType;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The values that a handler returns and takes. sm sees the last one only when the handler
 * has dropped the shard. If it cannot reach the next owner unchanged, the handler gets it
 * back, and the shard stays. Thread-safe for different shards.
 */
final class HandlerValues {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	private final Map<HandlerEvent, HandlerMethod> methods;

	private final ShardStates states;

	/** The type that the add method takes, unless that is text, bytes or a stream. */
	private final @Nullable Type taken;

	/** The values of refused drops that the handler has not taken back yet. */
	private final Map<String, Object> refused = new ConcurrentHashMap<>();

	HandlerValues(Map<HandlerEvent, HandlerMethod> methods, ShardStates states) {
		this.methods = methods;
		this.states = states;
		HandlerMethod add = methods.get(HandlerEvent.ADD);
		Type type = (add != null) ? add.stateType() : null;
		this.taken = (type != null && type != InputStream.class && StateValues.isValue(type)) ? type : null;
	}

	/**
	 * Starts to try the values of other owners, and returns whether the handler takes
	 * any.
	 */
	boolean offerTrials(String service) {
		Type type = this.taken;
		if (type != null) {
			this.states.offers().trials().readWith(service, (bytes) -> StateValues.decode(bytes, type));
		}
		return type != null;
	}

	/** Returns the bytes of what a method has returned. */
	byte[] encode(Object value, HandlerMethod method) {
		Type declared = method.returnType();
		Type read = Objects.requireNonNullElse(this.taken,
				StateValues.isValue(value.getClass()) ? declared : value.getClass());
		return StateValues.encode(value, ResolvableType.forType(read).toClass().isInstance(value) ? read : declared,
				read);
	}

	/**
	 * Lets the handler drop a shard.
	 * @return a writer of its value, which throws what the handler has thrown; or
	 * {@code null}, without a call, if the handler does not return and take values
	 * @throws HandoffBlockedException if the handler must {@link #takeBack} the value
	 */
	ShardSnapshots.@Nullable Writer drop(Shard shard) throws HandoffBlockedException {
		HandlerMethod drop = this.methods.get(HandlerEvent.DROP);
		HandlerMethod source = (drop != null && drop.leavesState()) ? drop : this.methods.get(HandlerEvent.SNAPSHOT);
		if (this.taken == null || source == null || !source.returnsValue()) {
			return null;
		}
		// first, because the drop may clear what a snapshot has returned
		ShardSnapshots.Writer writer = leave(shard, source);
		if (drop != null && !drop.leavesState()) {
			dropAfterSnapshot(shard, drop);
		}
		return writer;
	}

	private ShardSnapshots.Writer leave(Shard shard, HandlerMethod source) throws HandoffBlockedException {
		Object value;
		try {
			value = this.refused.containsKey(shard.id()) ? this.refused.remove(shard.id())
					: source.invoke(shard, OutputStream.nullOutputStream());
		}
		catch (Exception ex) {
			return failing(ex);
		}
		catch (Error ex) {
			return (target) -> {
				throw ex;
			};
		}
		return (value != null) ? check(shard, value, source) : (target) -> false;
	}

	/** The snapshot goes to the next owner, whatever the drop does. */
	private static void dropAfterSnapshot(Shard shard, HandlerMethod drop) {
		try {
			drop.invoke(shard, null);
		}
		catch (Exception | Error ex) {
			logger.warn("The handler failed to drop shard '{}' of service '{}'", shard.id(), shard.service(), ex);
		}
	}

	private ShardSnapshots.Writer check(Shard shard, Object value, HandlerMethod source)
			throws HandoffBlockedException {
		byte[] bytes;
		try {
			bytes = encode(value, source);
		}
		catch (IllegalArgumentException ex) {
			refuseIfPlanned(shard, value, ex.getMessage() + ". A shutdown would lose the state");
			// unlike the handler's own exceptions, this one has none of its data
			this.states.report().lost(shard, String.valueOf(ex.getMessage()));
			return failing(ex);
		}
		PlannedDrop planned = plannedDrop(shard);
		String objection = (planned != null) ? this.states.offers().trials().objection(shard, planned, bytes) : null;
		if (objection != null) {
			refuseIfPlanned(shard, value, objection);
		}
		return (target) -> {
			target.write(bytes);
			return true;
		};
	}

	private void refuseIfPlanned(Shard shard, Object value, String reason) throws HandoffBlockedException {
		if (plannedDrop(shard) != null) {
			this.refused.put(shard.id(), value);
			this.states.report().blocked(shard, reason, null);
			throw new HandoffBlockedException(reason, null);
		}
	}

	private static @Nullable PlannedDrop plannedDrop(Shard shard) {
		return (shard instanceof Tenure tenure) ? tenure.plannedDrop() : null;
	}

	private static ShardSnapshots.Writer failing(Exception failure) {
		return (target) -> {
			throw failure;
		};
	}

	/** Whether the last drop of a shard was refused, and no add has followed. */
	boolean isRefused(Shard shard) {
		return this.refused.containsKey(shard.id());
	}

	/**
	 * Adds a shard with the value of its refused drop, and returns the handler's result.
	 */
	@Nullable Object takeBack(Shard shard) throws Exception {
		HandlerMethod add = Objects.requireNonNull(this.methods.get(HandlerEvent.ADD));
		Object value = Objects.requireNonNull(this.refused.get(shard.id()));
		Object result = add.invoke(shard, detached(value, add.method().getParameterTypes()[1]));
		this.refused.remove(shard.id());
		return result;
	}

	/**
	 * Copies a map or a collection with its rules, which may have caused the refusal. The
	 * add method may clear the very one that the drop has returned, or take another
	 * class.
	 */
	@SuppressWarnings("unchecked")
	private static Object detached(Object value, Class<?> type) {
		if (!(((value instanceof Map<?, ?> map) ? map.keySet() : value) instanceof Collection<?> keys)) {
			return value;
		}
		if (type.isInstance(value)) {
			Method clone = ClassUtils.getMethodIfAvailable(value.getClass(), "clone");
			if (clone != null && clone.trySetAccessible()) {
				return Objects.requireNonNull(ReflectionUtils.invokeMethod(clone, value));
			}
			if (value instanceof Queue || !value.getClass().getName().startsWith("java.")) {
				return value;
			}
		}
		// also behind a wrapper, such as that of synchronizedMap
		Spliterator<Object> order = ((Collection<Object>) keys).spliterator();
		boolean sorted = order.hasCharacteristics(Spliterator.SORTED);
		if (value instanceof Map<?, ?> entries) {
			Map<Object, Object> copy = sorted
					? Collections.synchronizedNavigableMap(new TreeMap<>(order.getComparator()))
					: (value instanceof ConcurrentMap || ConcurrentMap.class.isAssignableFrom(type))
							? new ConcurrentHashMap<>() : Collections.synchronizedMap(new LinkedHashMap<>());
			copy.putAll(entries);
			return as(type, copy);
		}
		Collection<Object> copy = sorted ? Collections.synchronizedNavigableSet(new TreeSet<>(order.getComparator()))
				: (value instanceof Set) ? Collections.synchronizedSet(new LinkedHashSet<>())
						: Collections.synchronizedList(new ArrayList<>());
		copy.addAll(keys);
		return as(type, copy);
	}

	private static Object as(Class<?> type, Object copy) {
		return type.isInstance(copy) ? copy
				: Objects.requireNonNull(DefaultConversionService.getSharedInstance().convert(copy, type));
	}

}

package dev.sm.internal.json;

import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.impl.MethodProperty;
import tools.jackson.databind.deser.std.ContainerDeserializerBase;
import tools.jackson.databind.introspect.AnnotatedField;

import org.springframework.util.LinkedCaseInsensitiveMap;

/**
 * Reads a field into the kind of collection that its initializer has created, because
 * JSON holds neither that kind nor its comparator.
 */
@SuppressWarnings("serial")
final class InitializedCollections extends ValueDeserializerModifier {

	@Override
	public BeanDeserializerBuilder updateBuilder(DeserializationConfig config, BeanDescription.Supplier bean,
			BeanDeserializerBuilder builder) {
		List<SettableBeanProperty> properties = new ArrayList<>();
		builder.getProperties().forEachRemaining(properties::add);
		for (SettableBeanProperty each : properties) {
			if (each instanceof MethodProperty && each.getMember() instanceof AnnotatedField
					&& (each.getType().isMapLikeType() || each.getType().isCollectionLikeType())) {
				builder.addOrReplaceProperty(new InitializedField(each), true);
			}
		}
		return builder;
	}

	/**
	 * Returns an empty collection that behaves like the given one, which may be shared.
	 * @return {@code null} if the collection that Jackson would create is good enough
	 */
	private static @Nullable Object emptyLike(@Nullable Object initial) {
		if (initial instanceof TreeSet<?> set) {
			return new TreeSet<>(set.comparator());
		}
		if (initial instanceof ConcurrentSkipListSet<?> set) {
			return new ConcurrentSkipListSet<>(set.comparator());
		}
		if (initial instanceof PriorityQueue<?> queue) {
			return new PriorityQueue<>(queue.comparator());
		}
		if (initial instanceof TreeMap<?, ?> map) {
			return new TreeMap<>(map.comparator());
		}
		if (initial instanceof ConcurrentSkipListMap<?, ?> map) {
			return new ConcurrentSkipListMap<>(map.comparator());
		}
		if (initial instanceof LinkedCaseInsensitiveMap<?> map) {
			return new LinkedCaseInsensitiveMap<>(map.getLocale());
		}
		if (initial instanceof EnumMap<?, ?> map) {
			return cleared(map.clone());
		}
		// Only a clone keeps the access order and the size limit of an LRU map.
		return (initial instanceof LinkedHashMap<?, ?> map) ? cleared((Map<?, ?>) map.clone()) : null;
	}

	private static Map<?, ?> cleared(Map<?, ?> map) {
		map.clear();
		return map;
	}

	private static final class InitializedField extends SettableBeanProperty.Delegating {

		InitializedField(SettableBeanProperty standard) {
			super(standard);
		}

		@Override
		protected SettableBeanProperty withDelegate(SettableBeanProperty standard) {
			return new InitializedField(standard);
		}

		@Override
		public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean) {
			Object empty = emptyFor(bean);
			if (empty == null || parser.hasToken(JsonToken.VALUE_NULL)) {
				this.delegate.deserializeAndSet(parser, context, bean);
			}
			else {
				this.delegate.set(context, bean, getValueDeserializer().deserialize(parser, context, empty));
			}
		}

		/** Jackson calls this for a field that it has read before it created the bean. */
		@Override
		@SuppressWarnings("unchecked") // the collection is empty
		public void set(DeserializationContext context, Object bean, @Nullable Object value) {
			Object empty = (value != null) ? emptyFor(bean) : null;
			if (empty != null && value instanceof Map<?, ?> entries) {
				((Map<Object, Object>) empty).putAll(entries);
			}
			else if (empty != null && value instanceof Collection<?> elements) {
				((Collection<Object>) empty).addAll(elements);
			}
			this.delegate.set(context, bean, (empty != null) ? empty : value);
		}

		private @Nullable Object emptyFor(Object bean) {
			boolean standard = getValueDeserializer() instanceof ContainerDeserializerBase<?>
					&& !hasValueTypeDeserializer();
			Object empty = standard ? emptyLike(getMember().getValue(bean)) : null;
			return getType().getRawClass().isInstance(empty) ? empty : null;
		}

	}

}

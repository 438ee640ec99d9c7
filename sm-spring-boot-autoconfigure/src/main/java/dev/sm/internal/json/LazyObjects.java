package dev.sm.internal.json;

import java.util.Set;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanSerializerBuilder;
import tools.jackson.databind.ser.PropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.SimpleBeanPropertyFilter;
import tools.jackson.databind.ser.std.SimpleFilterProvider;

import org.springframework.cglib.proxy.Factory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;

/**
 * Refusal of objects whose fields do not hold their content: proxies of classes, and
 * entities that Hibernate has not loaded completely.
 */
@SuppressWarnings("serial")
public final class LazyObjects extends ValueSerializerModifier {

	private static final String NOT_LOADED = "Hibernate has not loaded a lazy part. "
			+ "Fetch it inside the transaction, or copy what you need into a record";

	private static final ClassValue<Set<String>> INTERFACES = new ClassValue<>() {
		@Override
		protected Set<String> computeValue(Class<?> type) {
			return ClassUtils.getAllInterfacesForClassAsSet(type)
				.stream()
				.map(Class::getName)
				.collect(Collectors.toSet());
		}
	};

	private LazyObjects() {
	}

	static JsonMapper.Builder refusedBy(JsonMapper.Builder mapper) {
		return mapper.addModule(new SimpleModule("lazy").setSerializerModifier(new LazyObjects()))
			.filterProvider(new SimpleFilterProvider().setDefaultFilter(new Check()));
	}

	/** Returns what to do if such an object has caused a failure, or {@code null}. */
	public static @Nullable String advice(Throwable failure) {
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
		return (cause instanceof Refusal) ? cause.getMessage()
				: cause.getClass().getName().equals("org.hibernate.LazyInitializationException") ? NOT_LOADED : null;
	}

	@Override
	public ValueSerializer<?> modifySerializer(SerializationConfig config, BeanDescription.Supplier bean,
			ValueSerializer<?> standard) {
		refuseProxy(bean.getBeanClass());
		return standard;
	}

	/** Jackson may also write an object with the serializer of its declared class. */
	@Override
	public BeanSerializerBuilder updateBuilder(SerializationConfig config, BeanDescription.Supplier bean,
			BeanSerializerBuilder builder) {
		if (!bean.getBeanClass().isRecord()) {
			builder.setFilterId("lazy");
		}
		return builder;
	}

	private static void refuseProxy(Class<?> type) {
		boolean hibernate = INTERFACES.get(type).contains("org.hibernate.proxy.HibernateProxy");
		if (hibernate || Factory.class.isAssignableFrom(type)) {
			throw new Refusal("a proxy of " + type.getSuperclass().getName() + " has empty fields. "
					+ "Copy what you need into a record, or replace the proxy with "
					+ (hibernate ? "Hibernate.unproxy(entity)" : "its target"));
		}
	}

	private static final class Check extends SimpleBeanPropertyFilter {

		@Override
		public void serializeAsProperty(Object owner, JsonGenerator json, SerializationContext context,
				PropertyWriter property) throws Exception {
			Class<?> type = owner.getClass();
			refuseProxy(type);
			// with bytecode enhancement, an entity is its own proxy
			if (INTERFACES.get(type).contains("org.hibernate.engine.spi.PersistentAttributeInterceptable")
					&& property.getMember() instanceof AnnotatedField field
					&& !(Boolean) ClassUtils.forName("org.hibernate.Hibernate", type.getClassLoader())
						.getMethod("isPropertyInitialized", Object.class, String.class)
						.invoke(null, owner, field.getName())) {
				throw new Refusal(NOT_LOADED);
			}
			super.serializeAsProperty(owner, json, context, property);
		}

	}

	private static final class Refusal extends RuntimeException {

		Refusal(String message) {
			super(message);
		}

	}

}

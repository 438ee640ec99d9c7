package dev.sm.internal.json;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.bean.PropertyValueBuffer;
import tools.jackson.databind.introspect.AnnotatedConstructor;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Guarantee S10: passes a field's default to an all-arguments constructor that Lombok has
 * generated, if the JSON lacks that field. The constructor would otherwise replace the
 * default with null or 0.
 */
@SuppressWarnings("serial")
final class LombokDefaults extends ValueDeserializerModifier {

	@Override
	public BeanDeserializerBuilder updateBuilder(DeserializationConfig config, BeanDescription.Supplier bean,
			BeanDeserializerBuilder builder) {
		Map<Integer, Supplier<?>> defaults = new HashMap<>();
		for (BeanPropertyDefinition property : bean.get().findProperties()) {
			Supplier<?> initializer = property.hasConstructorParameter() ? initializerOf(property, bean) : null;
			if (initializer != null && !mayBeLeftOut(property, bean)) {
				defaults.put(property.getConstructorParameter().getIndex(), initializer);
			}
		}
		if (!defaults.isEmpty()) {
			builder.setValueInstantiator(new WithDefaults(builder.getValueInstantiator(), defaults));
		}
		return builder;
	}

	private static @Nullable Supplier<?> initializerOf(BeanPropertyDefinition property, BeanDescription.Supplier bean) {
		// Lombok moves the initializer of a @Builder.Default into this static method.
		Method method = ReflectionUtils.findMethod(bean.getBeanClass(), "$default$" + property.getInternalName());
		if (method != null) {
			ReflectionUtils.makeAccessible(method);
			return () -> ReflectionUtils.invokeMethod(method, null);
		}
		// With this annotation, which lombok.config can add, Jackson passes over a
		// no-argument constructor.
		boolean passedOver = MergedAnnotations.from(property.getConstructorParameter().getOwner().getAnnotated())
			.isPresent("java.beans.ConstructorProperties");
		AnnotatedConstructor plain = bean.getClassInfo().getDefaultConstructor();
		if (!passedOver || plain == null || !property.hasField()) {
			return null;
		}
		property.getField().fixAccess(true);
		plain.fixAccess(true);
		return ThrowingSupplier.of(() -> property.getField().getValue(plain.call()));
	}

	/**
	 * Whether an absent field may stand for a stored null or 0. Values are still stored
	 * that sm wrote while it applied {@code @JsonInclude}.
	 */
	private static boolean mayBeLeftOut(BeanPropertyDefinition property, BeanDescription.Supplier bean) {
		JsonInclude own = property.getConstructorParameter().getAnnotation(JsonInclude.class);
		JsonInclude include = (own != null) ? own : bean.getClassInfo().getAnnotation(JsonInclude.class);
		return include != null && include.value() != Include.ALWAYS
				&& (include.value() == Include.NON_DEFAULT || !property.getRawPrimaryType().isPrimitive());
	}

	private static final class WithDefaults extends ValueInstantiator.Delegating {

		/** By the index of the parameter, because unwrapping can change its name. */
		private final Map<Integer, Supplier<?>> defaults;

		WithDefaults(ValueInstantiator standard, Map<Integer, Supplier<?>> defaults) {
			super(standard);
			this.defaults = defaults;
		}

		@Override
		public Object createFromObjectWith(DeserializationContext context, SettableBeanProperty[] parameters,
				PropertyValueBuffer values) {
			for (SettableBeanProperty parameter : parameters) {
				Supplier<?> initializer = this.defaults.get(parameter.getCreatorIndex());
				if (initializer != null && !values.hasParameter(parameter)) {
					values.assignParameter(parameter, initializer.get());
				}
			}
			return super.createFromObjectWith(context, parameters, values);
		}

	}

}

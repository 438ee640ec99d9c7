package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * What {@link CopyCheck} needs to know about a class.
 *
 * @param opaque whether it belongs to the JDK, which hides its fields
 * @param fields the fields that a copy must have. A collection has only those that it
 * adds to a complete one of the JDK, because any others are its implementation
 * @param hasEquals whether it overrides {@code equals}
 * @param mutable whether one of the fields can be assigned
 */
record ClassTraits(boolean opaque, List<Field> fields, boolean hasEquals, boolean mutable) {

	private static final ClassValue<ClassTraits> CACHE = new ClassValue<>() {

		@Override
		protected ClassTraits computeValue(Class<?> type) {
			List<Field> fields = new ArrayList<>();
			Class<?> each = type;
			for (; !isOpaque(each); each = each.getSuperclass()) {
				ReflectionUtils.doWithLocalFields(each, fields::add);
			}
			boolean container = Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
			if (container && (each == Object.class || Modifier.isAbstract(each.getModifiers()))) {
				fields.clear();
			}
			fields.removeIf((field) -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) != 0
					|| field.isSynthetic() || !field.trySetAccessible());
			return new ClassTraits(isOpaque(type), List.copyOf(fields),
					ClassUtils.getMethod(type, "equals", Object.class).getDeclaringClass() != Object.class,
					fields.stream().anyMatch((field) -> !Modifier.isFinal(field.getModifiers())));
		}

	};

	static ClassTraits of(Class<?> type) {
		return CACHE.get(type);
	}

	@SuppressWarnings("ReferenceEquality")
	private static boolean isOpaque(Class<?> type) {
		return type.getClassLoader() == null || type.getClassLoader() == ClassLoader.getPlatformClassLoader();
	}

}

package dev.sm.internal.cache.json;

import java.lang.reflect.Field;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JsonAutoDetect;
import dev.sm.internal.json.Fingerprint;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

import org.springframework.util.ReflectionUtils;

/**
 * Hides setters, and the getters of fields, from Jackson, because they may mask, hash or
 * append. One with an annotation of Jackson still counts.
 */
@SuppressWarnings("serial")
final class FieldsFirst extends DefaultAccessorNamingStrategy.Provider {

	@Override
	public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
		AccessorNamingStrategy standard = super.forPOJO(config, type);
		return new AccessorNamingStrategy.Base() {
			@Override
			public @Nullable String findNameForRegularGetter(AnnotatedMethod method, String name) {
				return unlessField(type, method, standard.findNameForRegularGetter(method, name));
			}

			@Override
			public @Nullable String findNameForIsGetter(AnnotatedMethod method, String name) {
				return unlessField(type, method, standard.findNameForIsGetter(method, name));
			}

			@Override
			public @Nullable String findNameForMutator(AnnotatedMethod method, String name) {
				// a setter may write a field of another name
				return counts(type, method) ? standard.findNameForMutator(method, name) : null;
			}

		};
	}

	private static @Nullable String unlessField(AnnotatedClass type, AnnotatedMethod method,
			@Nullable String property) {
		Field field = (property != null) ? ReflectionUtils.findField(type.getRawType(), property) : null;
		return (field != null && Fingerprint.isState(field) && !counts(type, method)) ? null : property;
	}

	/** The JDK hides its fields, and so may {@link JsonAutoDetect}. */
	private static boolean counts(AnnotatedClass type, AnnotatedMethod method) {
		return Fingerprint.isOfJdk(method.getDeclaringClass()) || type.hasAnnotation(JsonAutoDetect.class)
				|| method.annotations()
					.anyMatch((each) -> each.annotationType().isAnnotationPresent(JacksonAnnotation.class));
	}

}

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
 * Hides the getter and the setter of a field from Jackson, because they may mask, hash or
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
				return unlessField(type, method, standard.findNameForMutator(method, name));
			}

		};
	}

	private static @Nullable String unlessField(AnnotatedClass type, AnnotatedMethod method,
			@Nullable String property) {
		Field field = (property != null) ? ReflectionUtils.findField(type.getRawType(), property) : null;
		boolean annotated = method.annotations()
			.anyMatch((each) -> each.annotationType().isAnnotationPresent(JacksonAnnotation.class));
		// JsonAutoDetect may hide the fields
		return (field != null && Fingerprint.isState(field) && !annotated && !type.hasAnnotation(JsonAutoDetect.class))
				? null : property;
	}

}

package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * Search for a part of a value that changes when it is written and read as its own type.
 * A plain list or map may mix types, so each of its elements makes a trip of its own.
 *
 * @param copier writes an object and reads it as a type
 * @param stored whether a field of an object is meant to come back
 */
public record RoundTrip(BiFunction<Object, Type, Object> copier, BiPredicate<Object, Field> stored) {

	/** Returns a text as {@link Difference#between} does. */
	public @Nullable String difference(Object value) {
		if (value instanceof String || ClassUtils.isPrimitiveWrapper(value.getClass())) {
			return null;
		}
		if ((value instanceof Collection || value instanceof Map) && Difference.isPlain(value.getClass())) {
			String found = new Difference(this.stored).inSettings(value, List.of());
			return (found != null) ? found : inContents(value);
		}
		return (value instanceof Optional || value.getClass() == Object[].class) ? inContents(value)
				: readAs(RuntimeTypes.of(value), value);
	}

	private @Nullable String inContents(Object container) {
		for (List<?> parts : RuntimeTypes.contents(container)) {
			// a reader can request only what subclasses have in common
			Optional<Class<?>> common = RuntimeTypes.commonClass(parts)
				.filter((type) -> !Fingerprint.isOfJdk(type) && !type.isArray()
						&& type.getTypeParameters().length == 0);
			for (Object part : parts) {
				String found = (part == null) ? null
						: common.isPresent() ? readAs(common.get(), part) : difference(part);
				if (found != null) {
					return "[]" + found;
				}
			}
		}
		return null;
	}

	private @Nullable String readAs(Type type, Object value) {
		return new Difference(this.stored).find(value, this.copier.apply(value, type));
	}

}

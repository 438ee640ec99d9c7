package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

import tools.jackson.databind.JavaType;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.introspect.AnnotatedField;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The rules for the JPA entities that an event contains.
 */
final class EntityCheck {

	/** The beginning of each error message. */
	private final String subject;

	EntityCheck(String subject) {
		this.subject = subject;
	}

	/** By name, because JPA may be missing from the class path. */
	static boolean isEntity(JavaType type) {
		return MergedAnnotations.from(type.getRawClass()).isPresent("jakarta.persistence.Entity");
	}

	static boolean isEmbeddable(JavaType type) {
		return MergedAnnotations.from(type.getRawClass()).isPresent("jakarta.persistence.Embeddable");
	}

	/**
	 * Allows an entity only if its copy has all persistent fields, and saving it saves
	 * nothing else. Saving the copy would erase a field that Jackson ignores. A lazy one
	 * works in tests with new entities, and fails the publisher of a loaded one. A
	 * cascade would insert a new child again, because its copy has no id yet.
	 */
	void requireWholeEntity(JavaType type, List<SettableBeanProperty> restored, String path) {
		Set<String> names = restored.stream()
			.map((each) -> (each.getMember() instanceof AnnotatedField field) ? field.getName() : each.getName())
			.collect(Collectors.toSet());
		ReflectionUtils.doWithFields(type.getRawClass(), (field) -> {
			require(names.contains(field.getName()), path, field, "is ignored by Jackson");
			for (MergedAnnotation<?> mapping : MergedAnnotations.from(field)) {
				String fetch = mapping.getValue("fetch").map(Object::toString).orElse("");
				require(!fetch.equals("LAZY"), path, field, "is lazy");
				require(ObjectUtils.isEmpty(mapping.getValue("cascade").orElse(null)), path, field, "cascades");
			}
		}, EntityCheck::isPersistent);
	}

	private void require(boolean condition, String path, Field field, String problem) {
		if (!condition) {
			throw new IllegalStateException(this.subject + "the persistent field '" + field.getName() + "' " + problem
					+ ", at " + path + ". Put the entity's id into the event in its place");
		}
	}

	private static boolean isPersistent(Field field) {
		return !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers())
				&& !MergedAnnotations.from(field).isPresent("jakarta.persistence.Transient");
	}

}

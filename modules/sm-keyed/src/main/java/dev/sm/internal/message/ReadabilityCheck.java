package dev.sm.internal.message;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EventObject;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sm.internal.json.ValueCodec;
import dev.sm.json.ValueMapper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.MergedAnnotations;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.AbstractDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.ContainerDeserializerBase;
import tools.jackson.databind.deser.std.ReferenceTypeDeserializer;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.jsontype.NamedType;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds out from a class alone that Jackson could not read its objects back. It follows
 * the deserializers that Jackson has chosen, so annotations and modules count. It trusts
 * a custom deserializer, because only a value shows what that does.
 */
final class ReadabilityCheck {

	private static final Logger logger = LoggerFactory.getLogger(ValueCodec.class);

	private final Set<JavaType> visited = new HashSet<>();

	private final DeserializationContext context;

	private final JsonMapper mapper;

	private final String subject;

	private ReadabilityCheck(DeserializationContext context, JsonMapper mapper, String subject) {
		this.context = context;
		this.mapper = mapper;
		this.subject = subject;
	}

	/**
	 * Checks a class, and the classes of its stored fields.
	 * @param description what has the values, to begin a sentence with
	 * @throws IllegalStateException with the field or superclass at fault, and the cure
	 */
	static void check(ValueMapper mapper, Class<?> type, String description) {
		String subject = description + " cannot store a " + type.getName() + ": ";
		try (JsonParser parser = mapper.mapper().createParser("")) {
			DeserializationContext context = (DeserializationContext) parser.objectReadContext();
			JavaType root = context.constructType(type);
			ReadabilityCheck check = new ReadabilityCheck(context, mapper.mapper(), subject);
			check.visit(root, context.findRootValueDeserializer(root), type.getSimpleName());
			check.warnOfTransientFields(root, description);
		}
		catch (InvalidDefinitionException ex) {
			throw new IllegalStateException(subject + ex.getOriginalMessage() + ". Use a record of plain values");
		}
	}

	private void visit(JavaType type, ValueDeserializer<?> deserializer, String path) {
		refuseEntity(type, path);
		if (type.getTypeHandler() != null || this.context.findTypeDeserializer(type) != null) {
			visitSubtypes(type, path);
			return;
		}
		if (deserializer instanceof AbstractDeserializer) {
			throw refusal(path + " has the abstract type " + type.getRawClass().getName()
					+ ". Use a record of plain values in its place, or annotate that type with @JsonTypeInfo");
		}
		JavaType content = type.getContentType();
		if (deserializer instanceof ContainerDeserializerBase<?> container && content != null) {
			visit(content, container.getContentDeserializer(), path + "[]");
		}
		else if (deserializer instanceof ReferenceTypeDeserializer && content != null
				&& content.getValueHandler() == null) {
			visit(content, this.context.findRootValueDeserializer(content), path);
		}
		else if (deserializer instanceof BeanDeserializerBase bean && this.visited.add(type)) {
			visitObject(type, bean, path);
		}
	}

	/**
	 * Visits the classes that a polymorphic type permits or lists. If there are any, the
	 * type itself may be only their base, and need no constructor.
	 */
	private void visitSubtypes(JavaType type, String path) {
		DeserializationConfig config = this.context.getConfig();
		AnnotatedClass annotated = config.classIntrospectorInstance().introspectClassAnnotations(type);
		Collection<NamedType> all = config.getSubtypeResolver().collectAndResolveSubtypesByTypeId(config, annotated);
		for (NamedType each : all) {
			JavaType subtype = this.context.constructType(each.getType());
			boolean base = all.size() > 1 && type.hasRawClass(each.getType());
			if (!base && subtype.isConcrete() && subtype.isTypeOrSubTypeOf(type.getRawClass())
					&& this.context.findContextualValueDeserializer(subtype, null) instanceof BeanDeserializerBase bean
					&& this.visited.add(subtype)) {
				String subtypePath = path + "(" + each.getType().getSimpleName() + ")";
				refuseEntity(subtype, subtypePath);
				visitObject(subtype, bean, subtypePath);
			}
		}
	}

	private void visitObject(JavaType type, BeanDeserializerBase bean, String path) {
		Set<String> stored = storedFields(type);
		if (stored == null) {
			return;
		}
		ValueInstantiator creator = bean.getValueInstantiator();
		if (type.isTypeOrSubTypeOf(EventObject.class) && !canCreateFrom(stored, creator)) {
			throw refusal(path + " extends " + type.getRawClass().getSuperclass().getName()
					+ ", whose 'source' is not stored. Remove that superclass, and keep what you need in fields");
		}
		// A delegating creator gets the whole JSON, and Jackson then sets no field.
		if (creator.canCreateUsingDelegate()) {
			return;
		}
		// Jackson creates an inner class through the object that has it as a field.
		boolean innerField = ClassUtils.isInnerClass(type.getRawClass()) && path.contains(".");
		if (!innerField && !creator.canCreateUsingDefault() && !creator.canCreateFromObjectWith()) {
			throw refusal(path + " has the type " + type.getRawClass().getName() + ", in which Jackson finds no "
					+ "constructor to use. Make it a record, or give it a constructor without parameters");
		}
		List<SettableBeanProperty> restored = new ArrayList<>();
		bean.properties().forEachRemaining(restored::add);
		restored.removeIf((field) -> !stored.contains(field.getName()) || field.isIgnorable());
		restored.forEach((field) -> visit(field.getType(), field.getValueDeserializer(), path + "." + field.getName()));
	}

	/**
	 * The copy of an entity would lack what its publisher or the commit changes later,
	 * and saving it would undo those changes. The annotation is found by its name,
	 * because JPA may be missing from the class path.
	 */
	private void refuseEntity(JavaType type, String path) {
		if (MergedAnnotations.from(type.getRawClass()).isPresent("jakarta.persistence.Entity")) {
			throw refusal(path + " is an entity. Publish its id, and load it in the listener");
		}
	}

	/** Whether a creator needs no other arguments than the stored fields. */
	private boolean canCreateFrom(Set<String> stored, ValueInstantiator creator) {
		if (creator.canCreateFromObjectWith()) {
			return Stream.of(creator.getFromObjectArguments(this.context.getConfig()))
				.allMatch((parameter) -> stored.contains(parameter.getName()));
		}
		return creator.canCreateUsingDefault();
	}

	/**
	 * Returns the names that the JSON of a class has. A constructor may take others.
	 * @return {@code null} if it is not written as an object, as with {@code @JsonValue}
	 */
	private @Nullable Set<String> storedFields(JavaType type) {
		FieldNames visitor = new FieldNames();
		this.mapper.acceptJsonFormatVisitor(type, visitor);
		return visitor.names;
	}

	/**
	 * A former {@code ApplicationEvent} often has its content in transient fields, only
	 * because that superclass is serializable. Its listener would get them empty.
	 */
	private void warnOfTransientFields(JavaType type, String description) {
		Set<String> stored = storedFields(type);
		ReflectionUtils.doWithFields(type.getRawClass(), (field) -> {
			boolean lost = stored != null && !stored.contains(field.getName())
					&& Modifier.isTransient(field.getModifiers());
			if (lost && field.getDeclaringClass() != EventObject.class
					&& !field.isAnnotationPresent(JsonIgnore.class)) {
				logger.warn(
						"{} gets its events without the transient field {}.{}. Remove 'transient', or add @JsonIgnore "
								+ "if it does not need that field",
						description, type.getRawClass().getName(), field.getName());
			}
		});
	}

	private IllegalStateException refusal(String reason) {
		return new IllegalStateException(this.subject + reason);
	}

	private static final class FieldNames extends JsonFormatVisitorWrapper.Base {

		private @Nullable Set<String> names;

		@Override
		public JsonObjectFormatVisitor expectObjectFormat(JavaType type) {
			Set<String> found = new HashSet<>();
			this.names = found;
			return new JsonObjectFormatVisitor.Base(getContext()) {

				@Override
				public void property(BeanProperty field) {
					found.add(field.getName());
				}

				@Override
				public void optionalProperty(BeanProperty field) {
					found.add(field.getName());
				}

			};
		}

	}

}

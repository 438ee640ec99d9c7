package dev.sm.internal.json;

import java.util.HashSet;
import java.util.Set;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableAnyProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.util.NameTransformer;

import org.springframework.core.annotation.AnnotationUtils;

/**
 * Guarantee S10: lets {@link UnknownFields} see the unknown fields of a class with
 * {@code @JsonUnwrapped}. Jackson skips them silently if it calls a constructor with
 * parameters, unless the class has a setter for any field.
 */
@SuppressWarnings("serial")
final class UnwrappedFields extends ValueDeserializerModifier {

	@Override
	public BeanDeserializerBuilder updateBuilder(DeserializationConfig config, BeanDescription.Supplier bean,
			BeanDeserializerBuilder builder) {
		AnnotationIntrospector annotations = config.getAnnotationIntrospector();
		Set<String> ignored = new HashSet<>();
		builder.getProperties().forEachRemaining((property) -> {
			NameTransformer names = (property.getMember() != null)
					? annotations.findUnwrappingNameTransformer(config, property.getMember()) : null;
			if (names == null) {
				return;
			}
			JsonIgnoreProperties removed = AnnotationUtils.findAnnotation(property.getType().getRawClass(),
					JsonIgnoreProperties.class);
			JsonIgnoreProperties.Value.from(removed).getIgnored().forEach((name) -> ignored.add(names.transform(name)));
			if (builder.getAnySetter() == null) {
				builder.setAnySetter(new Reporter(bean.getType(), ignored));
			}
		});
		return builder;
	}

	/** Stands for a setter that the class does not have. */
	private static final class Reporter extends SettableAnyProperty {

		/** The fields that the unwrapped classes have removed on purpose. */
		private final Set<String> ignored;

		Reporter(JavaType bean, Set<String> ignored) {
			super(null, null, bean, null, null, null);
			this.ignored = ignored;
		}

		@Override
		public void fixAccess(DeserializationConfig config) {
		}

		@Override
		public boolean isSetterType() {
			return true;
		}

		@Override
		public boolean hasValueDeserializer() {
			return true;
		}

		@Override
		public SettableAnyProperty withValueDeserializer(ValueDeserializer<Object> deserializer) {
			return this;
		}

		@Override
		public Object deserialize(JsonParser parser, DeserializationContext context) {
			return context.readTree(parser);
		}

		@Override
		protected void _set(DeserializationContext context, Object bean, Object name, @Nullable Object value) {
			if (context.getConfig().getProblemHandlers() != null && !this.ignored.contains(name.toString())) {
				try (JsonParser parser = context.treeAsTokens((JsonNode) value)) {
					parser.nextToken();
					context.handleUnknownProperty(parser, context.findNonContextualValueDeserializer(getType()), bean,
							name.toString());
				}
			}
		}

	}

}

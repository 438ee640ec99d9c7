package dev.sm.internal.json;

import java.util.LinkedHashMap;
import java.util.Map;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.json.ValueMapper;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Adds the settings that guarantee S10 depends on to a {@link ValueMapper}. They are not
 * among that mapper's defaults, because an application may replace those.
 */
final class StorageMapper {

	private static final Map<ValueMapper, JsonMapper> MAPPERS = new ConcurrentReferenceHashMap<>();

	private StorageMapper() {
	}

	static JsonMapper of(ValueMapper mapper) {
		return MAPPERS.computeIfAbsent(mapper, (key) -> {
			JsonMapper.Builder builder = mapper.mapper().rebuild();
			return builder.annotationIntrospector(new WithoutWebAnnotations(builder.annotationIntrospector()))
				.changeDefaultPropertyInclusion((configured) -> JsonInclude.Value.ALL_ALWAYS)
				.addModule(new SimpleModule("sm-dates").setDeserializerModifier(new DatePatterns()))
				.addModule(new SimpleModule("sm-defaults").setDeserializerModifier(new LombokDefaults()))
				.addModule(new SimpleModule("sm-unwrapped").setDeserializerModifier(new UnwrappedFields()))
				.addModule(new SimpleModule("sm-collections")
					// Jackson would sort a map whose keys are enum constants.
					.addAbstractTypeMapping(Map.class, LinkedHashMap.class)
					.setDeserializerModifier(new InitializedCollections()))
				.build();
		});
	}

	/** Hides the annotations that suit a web API, and would lose data in a store. */
	@SuppressWarnings("serial")
	private static final class WithoutWebAnnotations extends AnnotationIntrospectorPair {

		WithoutWebAnnotations(AnnotationIntrospector standard) {
			super(standard, AnnotationIntrospector.nopInstance());
		}

		/** All fields are written, so that an absent one indicates another release. */
		@Override
		public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated annotated) {
			return JsonInclude.Value.empty();
		}

		/** Jackson would otherwise not report the unknown fields of a lenient class. */
		@Override
		public JsonIgnoreProperties.@Nullable Value findPropertyIgnoralByName(MapperConfig<?> config,
				Annotated annotated) {
			JsonIgnoreProperties.Value ignored = super.findPropertyIgnoralByName(config, annotated);
			return (ignored != null) ? ignored.withoutIgnoreUnknown() : null;
		}

		@Override
		public JsonFormat.@Nullable Value findFormat(MapperConfig<?> config, Annotated annotated) {
			JsonFormat.Value format = super.findFormat(config, annotated);
			return (format != null && config instanceof SerializationConfig)
					? DatePatterns.forWriting(annotated.getType(), format) : format;
		}

	}

}

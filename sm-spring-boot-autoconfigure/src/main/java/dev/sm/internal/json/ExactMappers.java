package dev.sm.internal.json;

import java.util.LinkedHashSet;
import java.util.Set;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.cfg.ConstructorDetector;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Settings of the mappers that keep private fields, and the precision and zone of dates.
 */
public final class ExactMappers {

	private ExactMappers() {
	}

	public static JsonMapper.Builder builder(JsonFactory factory) {
		return LazyObjects.refusedBy(JsonMapper.builder(factory))
			// such as Kotlin's; Module beans are made for the web
			.findAndAddModules()
			.addModule(new SimpleModule().addAbstractTypeMapping(Set.class, LinkedHashSet.class))
			.addModule(Dates.module())
			.changeDefaultVisibility((visibility) -> visibility.withFieldVisibility(Visibility.ANY))
			// so that a new field keeps the value of its initializer
			.constructorDetector(ConstructorDetector.DEFAULT.withAllowImplicitWithDefaultConstructor(false))
			.enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
			.disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
			.enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
			.disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE, DateTimeFeature.NORMALIZE_DESERIALIZED_ZONE_ID,
					DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE);
	}

}

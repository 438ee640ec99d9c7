package dev.sm.internal.json;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonFilter;
import com.fasterxml.jackson.annotation.JsonGetter;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.JsonView;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleKeyDeserializers;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.type.TypeFactory;

import org.springframework.core.ResolvableType;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;

/**
 * JSON of a state: the fields of its objects under their Java names, whatever the web API
 * shows of them. Messages name types and fields, and never contents. Thread-safe.
 */
public final class StateJson {

	private static final String FIX = ". Use records, or classes with a constructor without parameters. "
			+ "Declare the exact type of each part, or an interface. Wrap a raw collection in a record. Make fields that are no state transient";

	private static final int MAX_PARTS = 200;

	private static final Pattern OPAQUE = Pattern
		.compile("java\\.util\\..*(Adder|Accumulator|BitSet|SummaryStatistics|Semaphore|Latch|Future)");

	/** A mapper finds subtypes by name, and DevTools loads a class more than once. */
	private static final Map<ClassLoader, JsonMapper> MAPPERS = new ConcurrentReferenceHashMap<>();

	private StateJson() {
	}

	private static JsonMapper mapper(Type type) {
		return MAPPERS.computeIfAbsent(
				loader((type instanceof Class<?> plain) ? plain : ResolvableType.forType(type).toClass()),
				StateJson::newMapper);
	}

	/**
	 * The loader of the thread, unless it is above that of the type, as in a common pool.
	 */
	private static ClassLoader loader(Class<?> type) {
		ClassLoader own = Objects.requireNonNullElse(type.getClassLoader(), StateJson.class.getClassLoader());
		ClassLoader current = Objects.requireNonNullElse(Thread.currentThread().getContextClassLoader(), own);
		for (ClassLoader each = current; each != null; each = each.getParent()) {
			if (each.equals(own)) {
				return current;
			}
		}
		return own;
	}

	private static JsonMapper newMapper(ClassLoader loader) {
		return ExactMappers.builder(factory())
			.typeFactory(TypeFactory.createDefaultInstance().withClassLoader(loader))
			.annotationIntrospector(new FieldsOnly())
			.setDefaultTyping(new Subtypes())
			.addModule(new Conversions(StateJson::text).module())
			.enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
			// another release may have more fields, but must not round one
			.disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES, DeserializationFeature.ACCEPT_FLOAT_AS_INT)
			.build();
	}

	/** Jackson would write the text of a key that is an object. */
	static SimpleModule keys() {
		return new SimpleModule("keys").setSerializerModifier(new KeyWriters()).setKeyDeserializers(new KeyReaders());
	}

	/** The text of a value that is stored as one token, without quotes and escapes. */
	private static String text(Object value) {
		JsonMapper mapper = mapper(value.getClass());
		try (JsonParser json = mapper.createParser(mapper.writeValueAsString(value))) {
			json.nextToken();
			return json.getString();
		}
	}

	/** Without the limits that protect a server from its clients. */
	private static JsonFactory factory() {
		return JsonFactory.builder()
			.streamReadConstraints(StreamReadConstraints.builder()
				.maxStringLength(Integer.MAX_VALUE)
				.maxNameLength(Integer.MAX_VALUE)
				.maxNumberLength(Integer.MAX_VALUE)
				.build())
			.disable(TokenStreamFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
			// the same digits on every JDK
			.enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER)
			// an escape also keeps half a surrogate pair
			.disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
			.build();
	}

	/**
	 * Writes a value, and reads it back once.
	 * @throws IllegalArgumentException if it does not come back equal
	 */
	public static byte[] write(Object value, Type writtenAs, Type readAs) {
		JsonMapper mapper = mapper(readAs);
		String difference;
		try {
			JavaType type = mapper.constructType(writtenAs);
			Object content = value;
			if ((type.isMapLikeType() || type.isCollectionLikeType()) && Fingerprint.isOfJdk(type.getRawClass())) {
				// all of these have the same JSON
				type = type.isMapLikeType()
						? mapper.getTypeFactory().constructMapType(Map.class, type.getKeyType(), type.getContentType())
						: mapper.getTypeFactory().constructCollectionType(Collection.class, type.getContentType());
				content = elements(value);
			}
			byte[] json = mapper.writerFor(type).writeValueAsBytes(content);
			Object copy = mapper.readValue(json, mapper.constructType(readAs));
			difference = Difference.between(value, content, copy);
			if (difference == null) {
				Class<?> shared = MutableObjects.duplicated(content, copy);
				if (shared != null) {
					throw new IllegalArgumentException("a " + readAs.getTypeName() + " would not come back equal: one "
							+ shared.getTypeName() + " is in it twice, and would come back as two objects. "
							+ "Refer to it by an id, copy it, or make it a record");
				}
				return json;
			}
		}
		catch (ConcurrentModificationException ex) {
			difference = " changes";
		}
		catch (RuntimeException ex) {
			String advice = LazyObjects.advice(ex);
			if (advice != null) {
				throw new IllegalArgumentException(
						"a " + readAs.getTypeName() + " would not come back equal: value" + path(ex) + ": " + advice);
			}
			if (!(ex instanceof JacksonException failure)) {
				throw ex;
			}
			difference = describe(failure);
		}
		throw new IllegalArgumentException("a " + readAs.getTypeName() + " would not come back equal: value"
				+ difference + FIX + ". Copy what other threads change meanwhile");
	}

	/**
	 * Copies the elements of a map or a collection that other threads may change. Each
	 * thread-safe one allows these calls. Returns the value itself if a copy merges some.
	 */
	public static Object elements(Object value) {
		// a key that is removed and added meanwhile may be seen twice
		for (int attempt = 0; attempt < 3; attempt++) {
			List<Object> seen = new ArrayList<>();
			Map<Object, Object> entries = new LinkedHashMap<>();
			if (value instanceof Map<?, ?> map) {
				map.forEach((key, each) -> {
					seen.add(key);
					entries.put(key, each);
				});
			}
			else {
				Collections.addAll(seen, ((Collection<?>) value).toArray());
			}
			Collection<?> kept = (value instanceof Map) ? entries.keySet()
					: (value instanceof Set) ? new LinkedHashSet<>(seen) : seen;
			if (kept.size() == seen.size()) {
				return (value instanceof Map) ? entries : kept;
			}
		}
		return value;
	}

	/**
	 * Reads a value.
	 * @throws IllegalArgumentException if the JSON does not fit the type
	 */
	public static Object read(byte[] json, Type type) {
		JsonMapper mapper = mapper(type);
		String problem = " is null";
		try {
			Object value = mapper.readValue(json, mapper.constructType(type));
			if (value != null) {
				return value;
			}
		}
		catch (JacksonException ex) {
			problem = describe(ex);
		}
		throw new IllegalArgumentException("a state cannot be read as " + type.getTypeName() + ": value" + problem
				+ ". A release may add and remove fields, but must accept null for a new one, and keep or widen the "
				+ "types of the others, and keep the names of subtypes and the constants of enums");
	}

	/** Returns why no value of a type can be read and what to do, or {@code null}. */
	public static @Nullable String flaw(Type type) {
		JsonMapper mapper = mapper(type);
		for (JavaType part = mapper.constructType(type); part != null; part = part.getContentType()) {
			try {
				mapper.readValue("{}", part);
			}
			catch (JacksonException ex) {
				// any other failure is about this text, and not about the type
				if (ex instanceof InvalidDefinitionException) {
					return ex.getOriginalMessage() + FIX;
				}
			}
		}
		return parts(mapper.constructType(type), mapper.getTypeFactory(), new HashSet<>())
			// as a field, a new lock serves as well
			.filter((part) -> OPAQUE.matcher(part.getName()).matches()
					|| (part == type && Lock.class.isAssignableFrom(part)))
			.map((part) -> "a " + part.getName()
					+ " does not show its content. Keep that in a plain type, such as a long or an AtomicLong, or make the field transient")
			.findFirst()
			.orElse(null);
	}

	/**
	 * Returns the declared classes in a type, except those in a form of the
	 * application's.
	 */
	private static Stream<Class<?>> parts(@Nullable JavaType type, TypeFactory types, Set<JavaType> seen) {
		// a generic class can nest itself without end
		if (type == null || seen.size() > MAX_PARTS || !seen.add(type)) {
			return Stream.empty();
		}
		Class<?> raw = type.getRawClass();
		List<@Nullable JavaType> inside = new ArrayList<>();
		inside.add(type.getContentType());
		if (!hasOwnForm(raw) && Stream.of(raw.getDeclaredMethods()).noneMatch(StateJson::hasOwnForm)) {
			Difference.FIELDS.get(raw)
				.stream()
				.filter((field) -> !hasOwnForm(field))
				.forEach((field) -> inside.add(types.resolveMemberType(field.getGenericType(),
						Objects.requireNonNullElse(type.findSuperType(field.getDeclaringClass()), type)
							.getBindings())));
		}
		return Stream.concat(Stream.of(raw), inside.stream().flatMap((each) -> parts(each, types, seen)));
	}

	private static boolean hasOwnForm(AnnotatedElement element) {
		return element.isAnnotationPresent(JsonSerialize.class) || element.isAnnotationPresent(JsonValue.class);
	}

	/** Returns the fields that lead to a failure, without the keys of maps. */
	public static String path(RuntimeException failure) {
		return !(failure instanceof JacksonException ex) ? ""
				: ex.getPath()
					.stream()
					.limit(20)
					.map((step) -> (step.getPropertyName() == null || step.from() instanceof Map) ? "[]"
							: "." + step.getPropertyName())
					.collect(Collectors.joining());
	}

	private static String describe(JacksonException ex) {
		return path(ex) + " fails with " + ex.getClass().getSimpleName()
				+ ((ex instanceof InvalidDefinitionException) ? " (" + ex.getOriginalMessage() + ")" : "");
	}

	/** Whether a key of a map is an object, which becomes JSON inside the key's text. */
	private static boolean isComposite(JavaType key) {
		return !Fingerprint.isOfJdk(key.getRawClass()) && !Enum.class.isAssignableFrom(key.getRawClass());
	}

	/** Introspector that ignores the annotations that shape a value for the web. */
	@SuppressWarnings("serial")
	private static final class FieldsOnly extends ExactMappers.Introspector {

		private static final Set<Class<?>> IGNORED = Set.of(JsonAnyGetter.class, JsonAnySetter.class,
				JsonAutoDetect.class, JsonFilter.class, JsonGetter.class, JsonIgnore.class, JsonIgnoreProperties.class,
				JsonIgnoreType.class, JsonInclude.class, JsonIncludeProperties.class, JsonNaming.class,
				JsonProperty.class, JsonRawValue.class, JsonSetter.class, JsonUnwrapped.class, JsonView.class);

		@Override
		protected <A extends Annotation> @Nullable A _findAnnotation(Annotated annotated, Class<A> type) {
			return IGNORED.contains(type) ? null : super._findAnnotation(annotated, type);
		}

		/** Else any of those annotations would make a getter or a setter count. */
		@Override
		protected boolean _hasOneOf(Annotated annotated, Class<? extends Annotation>[] types) {
			return false;
		}

		@Override
		public @Nullable String findImplicitPropertyName(MapperConfig<?> config, AnnotatedMember member) {
			JsonProperty named = (member instanceof AnnotatedParameter) ? member.getAnnotation(JsonProperty.class)
					: null;
			return (named != null && ReflectionUtils.findField(member.getDeclaringClass(), named.value()) != null)
					? named.value() : super.findImplicitPropertyName(config, member);
		}

	}

	@SuppressWarnings("serial")
	private static final class KeyWriters extends ValueSerializerModifier {

		@Override
		public ValueSerializer<?> modifyKeySerializer(SerializationConfig config, JavaType type,
				BeanDescription.Supplier bean, ValueSerializer<?> standard) {
			return !isComposite(type) ? standard : new ValueSerializer<Object>() {

				@Override
				public void serialize(Object key, JsonGenerator json, SerializationContext context) {
					json.writeName(mapper(type.getRawClass()).writerFor(type).writeValueAsString(key));
				}

			};
		}

	}

	@SuppressWarnings("serial")
	private static final class KeyReaders extends SimpleKeyDeserializers {

		@Override
		public @Nullable KeyDeserializer findKeyDeserializer(JavaType type, DeserializationConfig config,
				BeanDescription.Supplier bean) {
			return !isComposite(type) ? null : new KeyDeserializer() {

				@Override
				public Object deserializeKey(String key, DeserializationContext context) {
					return mapper(type.getRawClass()).readValue(key, type);
				}

			};
		}

	}

}

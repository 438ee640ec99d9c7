package dev.sm.internal.call;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.json.ValueCodec;
import dev.sm.json.ValueMapper;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.exc.InvalidDefinitionException;

import org.springframework.aop.support.AopUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;

/**
 * A keyed method as both ends of a call need it: how to find its shard, how its values
 * become JSON, and how to run it. Thread-safe.
 */
final class KeyedMethod {

	private static final Logger logger = LoggerFactory.getLogger(KeyedMethod.class);

	/** Packages whose classes stand for requests, responses, users and streams. */
	private static final List<String> FRAMEWORKS = List.of("org.springframework.", "jakarta.", "reactor.");

	private final KeyedDeclaration declaration;

	private final String id;

	private final Object target;

	private final Method invocable;

	private final UnaryOperator<String> shardOfKey;

	private final ValueMapper mapper;

	/** The parameters that travel, by their indexes and in the order of their names. */
	private final Map<Integer, ValueCodec> parameters = new LinkedHashMap<>();

	private final Kind kind;

	private final ValueCodec result;

	/**
	 * @param target the bean with the advice that runs at the owner
	 * @throws InvalidKeyedMethodException if an argument or the result cannot travel
	 */
	KeyedMethod(KeyedDeclaration declaration, Object target, UnaryOperator<String> shardOfKey, ValueMapper mapper) {
		Method method = declaration.method();
		this.declaration = declaration;
		this.mapper = mapper;
		List<String> names = namesOf(method);
		if (names.isEmpty() && method.getParameterCount() > 1) {
			logger.warn("The keyed method {} has no names for its parameters, so sm cannot notice if a release swaps "
					+ "two. Compile with -parameters, as Spring Boot's build plugins do", name());
		}
		Class<?>[] types = method.getParameterTypes();
		IntStream.range(0, types.length)
			.filter((index) -> types[index] != Shard.class)
			.boxed()
			.sorted(Comparator.comparing((index) -> names.isEmpty() ? "" : names.get(index)))
			.forEach((index) -> this.parameters.put(index,
					codec("takes", ResolvableType.forMethodParameter(method, index, declaration.beanClass()))));
		Set<Method> keyed = KeyedDeclaration.methodsOf(declaration.beanClass()).keySet();
		boolean typed = names.isEmpty() || keyed.stream().anyMatch((other) -> isOverloadWithSameNames(method, other));
		this.id = this.parameters.keySet()
			.stream()
			.map((i) -> (typed ? types[i].getSimpleName() + " " : "") + (names.isEmpty() ? "" : names.get(i)))
			.collect(Collectors.joining(", ", name() + "(", ")"));
		this.target = target;
		this.invocable = AopUtils.isJdkDynamicProxy(target) ? inInterface(declaration, target) : method;
		this.shardOfKey = shardOfKey;
		ResolvableType returned = ResolvableType.forMethodReturnType(method, declaration.beanClass());
		this.kind = Kind.of(returned.toClass());
		this.result = codec("returns", (this.kind == Kind.VALUE) ? returned : returned.getGeneric(0));
	}

	private static boolean isOverloadWithSameNames(Method method, Method other) {
		return !other.equals(method) && other.getName().equals(method.getName())
				&& Set.copyOf(namesOf(other)).equals(Set.copyOf(namesOf(method)));
	}

	/** Returns no names if the class file has none. */
	private static List<String> namesOf(Method method) {
		return Stream.of(method.getParameters()).filter(Parameter::isNamePresent).map(Parameter::getName).toList();
	}

	private static Method inInterface(KeyedDeclaration declaration, Object proxy) {
		return Stream.of(proxy.getClass().getInterfaces())
			.flatMap((type) -> Stream.of(type.getMethods()))
			.filter((each) -> AopUtils.getMostSpecificMethod(each, declaration.beanClass())
				.equals(declaration.method()))
			.findFirst()
			.orElseThrow(() -> new InvalidKeyedMethodException(declaration.method(),
					"is in no interface of its bean, whose proxy has only those", "Declare it in an interface."));
	}

	private ValueCodec codec(String verb, ResolvableType declared) {
		Type type = (declared.resolve(void.class) == void.class) ? Object.class
				: GenericTypeResolver.resolveType(declared.getType(), this.declaration.beanClass());
		requireValue(verb, this.mapper.mapper().constructType(type));
		return new ValueCodec(this.mapper, type, "What the keyed method " + name() + " " + verb);
	}

	private void requireValue(String verb, JavaType type) {
		String name = type.getRawClass().getTypeName();
		if (!type.isEnumType() && (FRAMEWORKS.stream().anyMatch(name::startsWith) || !canCreate(type))) {
			throw new InvalidKeyedMethodException(this.declaration.method(),
					verb + " a " + name + ", which cannot travel to another instance as JSON",
					"Move @ShardKey to a method of a service that takes and returns plain values, such as records, "
							+ "and call that from here. An interface of your own needs @JsonTypeInfo.");
		}
		if (type.getContentType() != null) {
			requireValue(verb, type.getContentType());
		}
	}

	/** Asks Jackson whether it knows a class for an abstract type, as for a list. */
	private boolean canCreate(JavaType type) {
		try {
			if (type.isAbstract()) {
				this.mapper.mapper().readValue("{}", type);
			}
			return true;
		}
		catch (JacksonException ex) {
			return !(ex instanceof InvalidDefinitionException);
		}
	}

	/**
	 * What names the method on all instances, and in all releases that have it: the names
	 * of its bean, of itself, and of its parameters in alphabetical order. So an argument
	 * reaches the parameter of its name, or the call is refused. Types are a part of it
	 * only if those names are unknown, or are those of an overload too.
	 */
	String id() {
		return this.id;
	}

	/** The names of bean and method, for people. */
	String name() {
		return this.declaration.beanName() + "." + this.declaration.method().getName();
	}

	String service() {
		return this.declaration.service();
	}

	boolean isIdempotent() {
		return this.declaration.annotation().idempotent();
	}

	Kind kind() {
		return this.kind;
	}

	String key(@Nullable Object[] arguments) {
		Object key = arguments[this.declaration.keyIndex()];
		if (key == null) {
			throw new IllegalArgumentException("The key of " + name() + " must not be null");
		}
		return String.valueOf(key);
	}

	/** Returns the id of a key's shard, which changes with the number of fixed shards. */
	String shardOf(String key) {
		return this.shardOfKey.apply(key);
	}

	/** Puts the shard into the arguments that stand for it. */
	void fillIn(@Nullable Object[] arguments, Shard shard) {
		for (int i = 0; i < arguments.length; i++) {
			if (!this.parameters.containsKey(i)) {
				arguments[i] = shard;
			}
		}
	}

	@Nullable Object invoke(@Nullable Object[] arguments) throws Throwable {
		return AopUtils.invokeJoinpointUsingReflection(this.target, this.invocable, arguments);
	}

	/** Writes each argument as its length and its JSON. */
	byte[] writeArguments(@Nullable Object[] arguments) {
		List<byte[]> parts = new ArrayList<>();
		this.parameters.forEach((index, codec) -> parts.add(write(codec, arguments[index])));
		ByteBuffer bytes = ByteBuffer.allocate(parts.stream().mapToInt((part) -> Integer.BYTES + part.length).sum());
		parts.forEach((part) -> bytes.putInt(part.length).put(part));
		return bytes.array();
	}

	@Nullable Object[] readArguments(byte[] body) {
		@Nullable Object[] arguments = new Object[this.invocable.getParameterCount()];
		ByteBuffer bytes = ByteBuffer.wrap(body);
		this.parameters.forEach((index, codec) -> {
			byte[] part = new byte[Math.min(bytes.getInt(), bytes.remaining())];
			bytes.get(part);
			arguments[index] = read(codec, part);
		});
		return arguments;
	}

	/** Returns the final error for a result that cannot reach the caller. */
	IllegalStateException resultLost(Throwable reason) {
		return new IllegalStateException(name() + " has run, but its result is lost. " + reason.getMessage());
	}

	/** Writes the result, or one element of it if it is a {@code Flux}. */
	byte[] writeResult(@Nullable Object value) {
		try {
			return write(this.result, value);
		}
		catch (IllegalArgumentException ex) {
			throw resultLost(ex);
		}
	}

	@Nullable Object readResult(byte[] bytes) {
		return read(this.result, bytes);
	}

	/**
	 * Writes no bytes for {@code null}. Reads each other value back too, because any one
	 * may be the first to lose a field.
	 */
	private static byte[] write(ValueCodec codec, @Nullable Object value) {
		return (value != null) ? codec.copy(value).json() : new byte[0];
	}

	private static @Nullable Object read(ValueCodec codec, byte[] json) {
		return (json.length > 0) ? codec.read(json) : null;
	}

	/** How a method gives its result. */
	enum Kind {

		VALUE, FUTURE, MONO, FLUX;

		/** Compares names, because an application may lack Reactor. */
		static Kind of(Class<?> type) {
			return switch (type.getName()) {
				case "reactor.core.publisher.Mono" -> MONO;
				case "reactor.core.publisher.Flux" -> FLUX;
				default -> (type == CompletableFuture.class || type == CompletionStage.class) ? FUTURE : VALUE;
			};
		}

	}

}

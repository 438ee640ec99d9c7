package dev.sm.internal.call;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.ObjectInputFilter.Status;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.ThrottledLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.core.ConfigurableObjectInputStream;
import org.springframework.core.ResolvableType;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.ReflectionUtils.FieldFilter;

/**
 * Carries an exception from the owner to the caller, with its class, message, causes and
 * fields. It uses Java's serialization, because that is the one way to rebuild an
 * exception of any class, whatever constructors it has.
 * <p>
 * The reader initializes only exceptions, enums, plain values, and the types that these
 * exceptions declare for their fields. An object of such a type travels as JSON. Any
 * other object is replaced by a {@link StandIn}, or by {@code null} if that does not fit
 * its field. Thread-safe.
 */
final class ExceptionCodec {

	/**
	 * The classes besides exceptions and enums that may be deserialized. They are what
	 * the exceptions of the JDK, of Spring's web support and of validation hold.
	 */
	private static final Pattern PLAIN_VALUES = Pattern.compile("""
			java\\.lang\\.(Object|Enum|String|Character|Boolean|Number|Byte|Short|Integer|Long|Float|Double)\
			|dev\\.sm\\.internal\\.call\\.ExceptionCodec\\$\\w+\
			|org\\.hibernate\\.validator\\.internal\\.engine\\.(ConstraintViolationImpl|path\\.\\w+)\
			|java\\.lang\\.StackTraceElement|java\\.net\\.URI|java\\.(math|time|util)\\.[\\w$]+\
			|org\\.springframework\\.http\\.\\w+|org\\.springframework\\.util\\.\\w+Map(Adapter|\\$1)?""");

	/**
	 * Converts an object to the JSON of its {@link StandIn}. It calls only getters that
	 * are backed by a field, because others may have side effects, as in a service bean.
	 */
	private static final JsonMapper STAND_IN_MAPPER = JsonMapper.builder()
		.enable(MapperFeature.REQUIRE_SETTERS_FOR_GETTERS, MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
		.build();

	/** The deepest object graph that is read, so that input cannot overflow the stack. */
	private static final int MAX_DEPTH = 200;

	private static final FieldFilter INSTANCE_FIELDS = (field) -> !Modifier.isStatic(field.getModifiers());

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(ExceptionCodec.class));

	private final JsonMapper mapper;

	private final @Nullable ClassLoader classLoader;

	ExceptionCodec(JsonMapper mapper, @Nullable ClassLoader classLoader) {
		this.mapper = mapper;
		this.classLoader = classLoader;
	}

	/**
	 * Serializes the exception's description, the exception, and its fields of type
	 * {@code Class}, in this order. It does not fail if the exception cannot be written.
	 */
	byte[] write(Throwable exception) {
		return write(exception, false);
	}

	/**
	 * Serializes what a keyed method has thrown, with an {@link OutcomeUnknownException}
	 * in the place of each {@link OwnerUnavailableException} in it. "Not executed" is
	 * true only of the nested call that threw it. Spring and retry libraries search the
	 * causes, and would answer 503 or repeat a method that has begun.
	 */
	byte[] writeMaskingNotExecuted(Throwable exception) {
		return write(exception, true);
	}

	/**
	 * Returns the exception unchanged, unless it or one of its causes says "not
	 * executed". In that case, returns a copy in which those exceptions are
	 * {@linkplain #writeMaskingNotExecuted masked}.
	 */
	Throwable maskNotExecuted(Throwable exception) {
		return Causes.contains(exception, OwnerUnavailableException.class) ? read(writeMaskingNotExecuted(exception))
				: exception;
	}

	private byte[] write(Throwable exception, boolean begun) {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		try (Output out = new Output(bytes, begun)) {
			out.writeObject(exception.toString());
			out.writeObject(exception);
			out.writeObject(out.classFields.toArray(ClassField[]::new));
		}
		catch (IOException | RuntimeException | StackOverflowError ex) {
			// Send the truncated bytes anyway. The reader fails on them, and reports the
			// description, which was written first.
			logger.failed("The copy of a keyed method's exception", ex);
		}
		return bytes.toByteArray();
	}

	/**
	 * Returns a copy of the exception. If there can be none, as when this release lacks
	 * its class, returns an {@link IllegalStateException} that describes it.
	 */
	Throwable read(byte[] bytes) {
		// a copy, because the reader changes the bytes
		return read(bytes.clone(), true);
	}

	private Throwable read(byte[] bytes, boolean standIns) {
		String description = "an exception";
		try (Input in = new Input(bytes, new ByteArrayInputStream(bytes), standIns)) {
			description = (String) in.readObject();
			Throwable exception = (Throwable) in.readObject();
			Stream.of((ClassField[]) in.readObject()).forEach(this::restoreClassField);
			// throws if the message is made from a field that has not arrived
			Objects.requireNonNull(exception.toString());
			return exception;
		}
		catch (IOException | ClassNotFoundException | RuntimeException | LinkageError ex) {
			// A ClassCastException means that a stand-in does not fit the type of its
			// field. Then read once more, with null for all stand-ins.
			return (standIns && ex instanceof ClassCastException) ? read(bytes, false) : new IllegalStateException(
					"The keyed method threw " + description + ", which this instance cannot rebuild: " + ex);
		}
	}

	/**
	 * Restores an exception's field of type {@code Class}, which deserialization has set
	 * to {@link UnknownClass}. The real class is loaded, but not initialized, so the
	 * sender cannot make its static initializer run.
	 */
	private void restoreClassField(ClassField classField) {
		Field field = ReflectionUtils.findField(classField.exception().getClass(), classField.field());
		if (field != null && valueOf(field, classField.exception()) == UnknownClass.class
				&& ClassUtils.isPresent(classField.type(), this.classLoader)) {
			ReflectionUtils.setField(field, classField.exception(),
					ClassUtils.resolveClassName(classField.type(), this.classLoader));
		}
	}

	private static @Nullable Object valueOf(Field field, Object exception) {
		return field.trySetAccessible() ? ReflectionUtils.getField(field, exception) : null;
	}

	/**
	 * Returns whether a class is serialized as it is.
	 * @param declaredTypes collects the classes that an exception declares for its fields
	 */
	private static boolean checkAllowedAndCollectTypes(Class<?> type, Map<String, Class<?>> declaredTypes) {
		if (Throwable.class.isAssignableFrom(type)) {
			ReflectionUtils.doWithFields(type,
					(field) -> collectDeclaredTypes(ResolvableType.forField(field), declaredTypes), INSTANCE_FIELDS);
			return true;
		}
		if (type.isArray()) {
			return checkAllowedAndCollectTypes(type.getComponentType(), declaredTypes);
		}
		return type.isPrimitive() || Enum.class.isAssignableFrom(type)
				|| PLAIN_VALUES.matcher(type.getName()).matches();
	}

	/** Adds a field's type, its type arguments, and their permitted subclasses. */
	private static void collectDeclaredTypes(ResolvableType field, Map<String, Class<?>> declaredTypes) {
		List<Class<?>> types = new ArrayList<>();
		addWithPermittedSubclasses(field.toClass(), types);
		for (ResolvableType argument : field.getGenerics()) {
			addWithPermittedSubclasses(argument.toClass(), types);
		}
		for (Class<?> type : types) {
			// reading a JavaType from JSON would initialize any class that it names
			if (!JavaType.class.isAssignableFrom(type)) {
				declaredTypes.put(type.getName(), type);
			}
		}
	}

	private static void addWithPermittedSubclasses(Class<?> type, List<Class<?>> types) {
		types.add(type);
		if (type.isSealed()) {
			Collections.addAll(types, type.getPermittedSubclasses());
		}
	}

	/**
	 * The serialized form of an object whose type an exception declares for a field: the
	 * name of its class, and its JSON.
	 */
	private record Json(String type, byte[] bytes) implements Serializable {
	}

	/**
	 * Takes the place of an object whose type no field declares, such as a record among
	 * the properties of a {@code ProblemDetail}. It looks the same as text and as JSON.
	 */
	private record StandIn(String text, @JsonValue Object json) implements Serializable {

		@Override
		public String toString() {
			return this.text;
		}

	}

	/**
	 * An exception's field that holds a {@code Class}. The class is sent by name, because
	 * deserializing it would run its static initializer.
	 */
	private record ClassField(Throwable exception, String field, String type) implements Serializable {
	}

	/**
	 * The placeholder that the reader substitutes for each class that is not allowed, and
	 * for a missing one in a field of type {@code Class}. It is an interface, so that no
	 * object of such a class can be created.
	 */
	private interface UnknownClass {

	}

	/** Replaces each object that is not allowed by its JSON, a stand-in or null. */
	private final class Output extends ObjectOutputStream {

		private final Map<String, Class<?>> declaredTypes = new HashMap<>();

		private final List<ClassField> classFields = new ArrayList<>();

		/** Whether the exception comes from a method that has begun. */
		private final boolean begun;

		Output(ByteArrayOutputStream bytes, boolean begun) throws IOException {
			super(bytes);
			this.begun = begun;
			enableReplaceObject(true);
		}

		@Override
		protected @Nullable Object replaceObject(Object value) {
			if (this.begun && value instanceof OwnerUnavailableException refusal) {
				Throwable unknown = new OutcomeUnknownException(
						"A keyed method has begun, and ended at a call of its own. " + refusal.getMessage());
				unknown.setStackTrace(refusal.getStackTrace());
				return unknown;
			}
			if (value instanceof Throwable exception) {
				ReflectionUtils.doWithFields(value.getClass(), (field) -> {
					if (valueOf(field, value) instanceof Class<?> type) {
						this.classFields.add(new ClassField(exception, field.getName(), type.getName()));
					}
				}, INSTANCE_FIELDS);
			}
			String type = value.getClass().getName();
			if (value instanceof Serializable && checkAllowedAndCollectTypes(value.getClass(), this.declaredTypes)) {
				return value;
			}
			try {
				return this.declaredTypes.containsKey(type)
						? new Json(type, ExceptionCodec.this.mapper.writeValueAsBytes(value))
						: new StandIn(value.toString(), STAND_IN_MAPPER.convertValue(value, Object.class));
			}
			catch (RuntimeException ex) {
				return leaveOut(type);
			}
		}

	}

	/** Warns that a value cannot be copied, and returns the null that replaces it. */
	private static @Nullable Object leaveOut(String type) {
		logger.atLevel(Level.WARN, type)
			.log("The exception of a keyed method holds a {}, which does not travel. The caller finds null instead. "
					+ "If it needs the value, keep it in a field whose type is a record", type);
		return null;
	}

	/** Deserializes only allowed classes, and turns {@link Json} back into objects. */
	private final class Input extends ConfigurableObjectInputStream {

		private final Map<String, Class<?>> declaredTypes = new HashMap<>();

		/** Whether stand-ins are kept. Otherwise each one is read as null. */
		private final boolean standIns;

		private final byte[] bytes;

		/** Reads {@link #bytes}, and so tells the position in them. */
		private final ByteArrayInputStream source;

		Input(byte[] bytes, ByteArrayInputStream source, boolean standIns) throws IOException {
			super(source, ExceptionCodec.this.classLoader, false);
			this.bytes = bytes;
			this.source = source;
			this.standIns = standIns;
			enableResolveObject(true);
			// Limit arrays by the size of the input, so that a forged length cannot
			// exhaust the heap. The factor allows for the empty slots of a hash table.
			setObjectInputFilter((info) -> (info.depth() <= MAX_DEPTH && info.arrayLength() <= 8L * bytes.length)
					? Status.ALLOWED : Status.REJECTED);
		}

		/**
		 * Checks a class before it is used. By the Java Object Serialization
		 * Specification (6.4), its descriptor follows two type codes, and begins with its
		 * name and its {@code serialVersionUID}.
		 */
		@Override
		protected ObjectStreamClass readClassDescriptor() throws IOException, ClassNotFoundException {
			int start = this.bytes.length - this.source.available();
			DataInputStream ahead = new DataInputStream(
					new ByteArrayInputStream(this.bytes, start, this.source.available()));
			String name = ahead.readUTF();
			Class<?> type = find(name);
			if (type != null && Throwable.class.isAssignableFrom(type)) {
				// Overwrite the sender's serialVersionUID, which even a new constructor
				// changes. Java has no way to skip its check. It still matches the fields
				// by their names, and checks their types.
				long ownSerialVersionUid = ObjectStreamClass.lookup(type).getSerialVersionUID();
				ByteBuffer.wrap(this.bytes).putLong(this.bytes.length - ahead.available(), ownSerialVersionUid);
			}
			ObjectStreamClass read = super.readClassDescriptor();
			Assert.state(read.getName().equals(name), "the class that was read is not the one that is checked");
			// Java creates no object of a missing class, and skips it in a superclass or
			// field that this release lacks. But it would fail a field of type Class.
			boolean keep = (type != null) ? checkAllowedAndCollectTypes(type, this.declaredTypes)
					: this.bytes[start - 2] != TC_CLASS;
			return keep ? read : ObjectStreamClass.lookupAny(UnknownClass.class);
		}

		/** Resolves only what was checked, so that no other class loader adds a class. */
		@Override
		protected Class<?> resolveClass(ObjectStreamClass descriptor) throws ClassNotFoundException {
			return ClassUtils.forName(descriptor.getName(), ExceptionCodec.this.classLoader);
		}

		/** Loads a class without initializing it, or returns null if it is missing. */
		private @Nullable Class<?> find(String name) {
			ClassLoader loader = ExceptionCodec.this.classLoader;
			return ClassUtils.isPresent(name, loader) ? ClassUtils.resolveClassName(name, loader) : null;
		}

		@Override
		protected @Nullable Object resolveObject(Object value) {
			if (!(value instanceof Json json)) {
				return (this.standIns || !(value instanceof StandIn)) ? value : leaveOut("value behind an interface");
			}
			Class<?> type = this.declaredTypes.get(json.type());
			try {
				return (type != null) ? ExceptionCodec.this.mapper.readValue(json.bytes(), type)
						: leaveOut(json.type());
			}
			catch (JacksonException ex) {
				return leaveOut(json.type());
			}
		}

	}

}

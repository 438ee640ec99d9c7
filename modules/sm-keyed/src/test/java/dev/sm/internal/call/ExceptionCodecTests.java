package dev.sm.internal.call;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import com.fasterxml.jackson.annotation.JsonCreator;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.core.OverridingClassLoader;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.orm.ObjectOptimisticLockingFailureException;
import org.springframework.web.ErrorResponseException;
import org.springframework.web.client.HttpClientErrorException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

class ExceptionCodecTests {

	private static final AtomicInteger CREATED = new AtomicInteger();

	private final ExceptionCodec codec = new ExceptionCodec(new JsonMapper(), getClass().getClassLoader());

	@Test
	void springsExceptionsKeepWhatHandlersRead() {
		ErrorResponseException problem = new ErrorResponseException(HttpStatus.TOO_MANY_REQUESTS);
		problem.getHeaders().add("Retry-After", "5");
		problem.getBody().setType(URI.create("urn:limit"));
		problem.getBody().setProperty("limit", List.of(10));
		assertThat(copy(problem).getBody()).isEqualTo(problem.getBody());
		assertThat(copy(problem).getHeaders().getFirst("retry-after")).isEqualTo("5");
		assertThat(copy(HttpClientErrorException.create(HttpStatus.NOT_FOUND, "", new HttpHeaders(), new byte[] { 'x' },
				StandardCharsets.UTF_8))
			.getResponseBodyAsString()).isEqualTo("x");
		assertThat(copy(new DuplicateKeyException("twice", new SQLException("unique", "23505"))).getCause())
			.isInstanceOfSatisfying(SQLException.class, (ex) -> assertThat(ex.getSQLState()).isEqualTo("23505"));
	}

	@Test
	void jacksonsExceptionKeepsItsClassAndItsPath() {
		Throwable thrown = catchThrowable(() -> new JsonMapper().readValue("{\"number\":[]}", Simple.class));
		assertThat(this.codec.read(this.codec.write(thrown))).hasSameClassAs(thrown).hasMessageContaining("number");
	}

	@Test
	void anObjectThatNoFieldDeclaresLooksTheSameAsTextAndAsJson() {
		Object held = copy(new Holder(List.of(new Simple(1)))).held;
		assertThat(held).hasToString("[Simple[number=1]]").isNotEqualTo(List.of(new Simple(1)));
		assertThat(new JsonMapper().writeValueAsString(held)).isEqualTo("[{\"number\":1}]");
	}

	@Test
	void aFieldOfAnInterfaceKeepsItsValueOnlyIfThatIsSealed() {
		Interfaces copy = copy(new Interfaces());
		assertThat(copy.sealed).isEqualTo(new Simple(1));
		assertThat(copy.open).isNull();
	}

	@Test
	void aClassArrivesAndIsNotInitialized() {
		byte[] bytes = new ExceptionCodec(ValueMapper.builder().build(), null).write(new NotFound(Loud.class));
		// the writer has initialized its own copy of the class
		OverridingClassLoader loader = new OverridingClassLoader(getClass().getClassLoader()) {
			@Override
			protected boolean isEligibleForOverriding(String name) {
				return name.equals(Loud.class.getName());
			}
		};
		System.clearProperty(Loud.class.getName());
		NotFound copy = (NotFound) new ExceptionCodec(ValueMapper.builder().build(), loader).read(bytes);
		assertThat(copy.type.getName()).isEqualTo(Loud.class.getName());
		assertThat(copy.type.getClassLoader()).isSameAs(loader);
		assertThat(copy.nested.type()).isEqualTo(Quiet.class);
		assertThat(System.getProperties()).doesNotContainKeys(Loud.class.getName(), Quiet.class.getName());
		assertThat(copy(new ObjectOptimisticLockingFailureException(Gadget.class, 7L)).getPersistentClass())
			.isEqualTo(Gadget.class);
	}

	@Test
	void anExceptionThatCannotBeWrittenIsDescribed() {
		assertThat(this.codec.read(this.codec.write(new Unwritable()))).isInstanceOf(IllegalStateException.class)
			.hasMessageContaining("Unwritable");
	}

	@Test
	void aForgedReplyCreatesNoOtherClass() throws IOException {
		CREATED.set(0);
		for (Object forged : List.of(new Gadget(), new Holder(new Gadget()), new Holder(new Gadget[] { new Gadget() }),
				new Holder(new HashMap<>(Map.of("key", new Gadget()))),
				new Holder(URI.create("http://localhost").toURL()))) {
			assertThat(this.codec.read(forge(forged))).isInstanceOf(IllegalStateException.class)
				.hasMessageContaining("cannot rebuild");
		}
		assertThat(CREATED).hasValue(0);
	}

	@Test
	void norDoesJsonThatNamesAnUndeclaredClass() {
		byte[] honest = this.codec.write(new Declaring(new Simple(1)));
		byte[] forged = new String(honest, StandardCharsets.ISO_8859_1).replace("$Simple", "$Gadget")
			.getBytes(StandardCharsets.ISO_8859_1);
		CREATED.set(0);
		assertThat(((Declaring) this.codec.read(honest)).value).isEqualTo(new Simple(1));
		assertThat(((Declaring) this.codec.read(forged)).value).isNull();
		assertThat(CREATED).hasValue(0);
	}

	@Test
	void anExceptionThatThisReleaseLacksIsDescribed() {
		ExceptionCodec older = new ExceptionCodec(new JsonMapper(), new FilteredClassLoader(Holder.class));
		assertThat(older.read(this.codec.write(new Holder("text")))).isInstanceOf(IllegalStateException.class)
			.hasMessageContaining("Holder: held");
	}

	@SuppressWarnings("unchecked")
	private <T extends Throwable> T copy(T exception) {
		Throwable copy = this.codec.read(this.codec.write(exception));
		assertThat(copy).hasSameClassAs(exception).hasMessage(exception.getMessage());
		return (T) copy;
	}

	private static byte[] forge(Object value) throws IOException {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
			out.writeObject("forged");
			out.writeObject(value);
		}
		return bytes.toByteArray();
	}

	@SuppressWarnings("serial")
	static final class Holder extends RuntimeException {

		final Object held;

		Holder(Object held) {
			super("held");
			this.held = held;
		}

	}

	@SuppressWarnings("serial")
	static final class Declaring extends RuntimeException {

		final Simple value;

		Declaring(Simple value) {
			this.value = value;
		}

	}

	record Simple(int number) implements Sealed {
	}

	sealed interface Sealed {

	}

	record Task(int number) implements Runnable {

		@Override
		public void run() {
		}

	}

	@SuppressWarnings("serial")
	static final class Interfaces extends RuntimeException {

		final Sealed sealed = new Simple(1);

		final Runnable open = new Task(1);

	}

	@SuppressWarnings("serial")
	static final class NotFound extends RuntimeException {

		final Class<?> type;

		final Typed nested = new Typed(Quiet.class);

		NotFound(Class<?> type) {
			this.type = type;
		}

	}

	record Typed(Class<?> type) {
	}

	static final class Loud implements Serializable {

		private static final long serialVersionUID = 1;

		static {
			System.setProperty(Loud.class.getName(), "initialized");
		}

	}

	static final class Quiet {

		static {
			System.setProperty(Quiet.class.getName(), "initialized");
		}

	}

	@SuppressWarnings("serial")
	static final class Unwritable extends RuntimeException {

		private void writeObject(ObjectOutputStream out) {
			throw new UnsupportedOperationException();
		}

	}

	/** Counts each object that is created from outside. */
	@SuppressWarnings("serial")
	static final class Gadget implements Serializable {

		@JsonCreator(mode = JsonCreator.Mode.DELEGATING)
		static Gadget of(Map<String, Object> fields) {
			CREATED.incrementAndGet();
			return new Gadget();
		}

		private void readObject(ObjectInputStream in) {
			CREATED.incrementAndGet();
		}

	}

}

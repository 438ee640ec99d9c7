package dev.sm.internal.call;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;

import javax.tools.ToolProvider;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;

/** Exceptions between two releases, which are compiled from different sources. */
@Tag("full")
class ChangedExceptionTests {

	private static final String FIRST = "extends RuntimeException { int missing = 3; %s }";

	@TempDir
	Path folder;

	@ParameterizedTest
	@ValueSource(strings = { "extends RuntimeException { int missing = 3; %s public SoldOut() {} }",
			"extends RuntimeException { int missing = 3; %s static final long serialVersionUID = 2; }",
			"extends RuntimeException { int missing = 3; %s long at = 7; String item = \"tea\"; }",
			"extends RuntimeException { int missing = 3; %s enum Why { LATE } Why why = Why.LATE; }",
			"extends RuntimeException { int missing = 3; %s record Line(int n) {} Line line = new Line(1); }",
			"extends RuntimeException { int missing = 3; %s class Item {} Class<?> type = Item.class; }",
			"extends Base { int missing = 3; %s } class Base extends RuntimeException { int code = 1; Base(String text) { super(text); } }" })
	void anExceptionKeepsItsClassAndItsCommonFieldsInBothDirections(String changed) throws Exception {
		try (URLClassLoader first = release(FIRST); URLClassLoader second = release(changed)) {
			assertThat(copy(first, second)).isInstanceOf(second.loadClass("SoldOut"))
				.hasMessage("tea")
				.hasFieldOrPropertyWithValue("missing", 3);
			assertThat(copy(second, first)).isInstanceOf(first.loadClass("SoldOut"))
				.hasMessage("tea")
				.hasFieldOrPropertyWithValue("missing", 3);
		}
	}

	@Test
	void aFieldOfAnotherTypeIsNotMisread() throws Exception {
		try (URLClassLoader first = release(FIRST); URLClassLoader second = release(FIRST.replace("int ", "float "))) {
			assertThat(copy(first, second)).isInstanceOf(IllegalStateException.class)
				.hasMessageContainingAll("SoldOut: tea", "missing");
		}
	}

	private URLClassLoader release(String declaration) throws IOException {
		Path classes = Files.createTempDirectory(this.folder, "release");
		Path source = Files.writeString(classes.resolve("SoldOut.java"),
				"public class SoldOut " + declaration.formatted("public SoldOut(String text) { super(text); }"));
		assertThat(ToolProvider.getSystemJavaCompiler()
			.run(null, null, null, "-cp", classes.toString(), source.toString())).isZero();
		return new URLClassLoader(new URL[] { classes.toUri().toURL() }, getClass().getClassLoader());
	}

	private static Throwable copy(ClassLoader owner, ClassLoader caller) throws ReflectiveOperationException {
		Throwable thrown = (Throwable) owner.loadClass("SoldOut").getConstructor(String.class).newInstance("tea");
		return new ExceptionCodec(JsonMapper.shared(), caller)
			.read(new ExceptionCodec(JsonMapper.shared(), owner).write(thrown));
	}

}

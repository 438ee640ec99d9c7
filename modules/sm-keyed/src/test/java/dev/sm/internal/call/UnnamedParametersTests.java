package dev.sm.internal.call;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;

import javax.tools.ToolProvider;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Keyed methods that were compiled without {@code -parameters}. */
class UnnamedParametersTests {

	@TempDir
	Path folder;

	@Test
	void twoParametersOfOneTypeStopTheStart() throws Exception {
		try (URLClassLoader loader = compile("long amount, long fee")) {
			Object shop = loader.loadClass("Shop").getConstructor().newInstance();
			assertThatExceptionOfType(InvalidKeyedMethodException.class).isThrownBy(() -> new KeyedBean<>(shop))
				.withMessageContainingAll("Shop.pay", "swap");
		}
	}

	@Test
	void parametersOfDifferentTypesNeedNoNames() throws Exception {
		try (URLClassLoader loader = compile("long amount")) {
			Object shop = loader.loadClass("Shop").getConstructor().newInstance();
			assertThat(new KeyedBean<>(shop).methods.withId("shop.pay(String , long )")).isNotNull();
		}
	}

	private URLClassLoader compile(String parameters) throws IOException {
		Path source = Files.writeString(this.folder.resolve("Shop.java"),
				"public class Shop { public void pay(@dev.sm.call.ShardKey String key, " + parameters + ") {} }");
		assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
			.isZero();
		return new URLClassLoader(new URL[] { this.folder.toUri().toURL() }, getClass().getClassLoader());
	}

}

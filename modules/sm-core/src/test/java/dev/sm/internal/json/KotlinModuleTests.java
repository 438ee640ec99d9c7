package dev.sm.internal.json;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import javax.tools.ToolProvider;

import dev.sm.internal.json.ValueCodec.Usage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.core.ResolvableType;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Spring recognizes a Kotlin class by an annotation, which it looks up only once. So this
 * test has a class loader of its own, with that annotation and without Jackson's module.
 */
class KotlinModuleTests {

	@Test
	@SuppressWarnings("unchecked")
	void aKotlinClassWithoutJacksonsModuleStopsTheStart(@TempDir Path folder) throws Exception {
		Path source = Files.writeString(folder.resolve("Cart.java"), """
				package kotlin;
				import java.lang.annotation.*;
				@Retention(RetentionPolicy.RUNTIME) @interface Metadata {}
				@Metadata class Cart {}""");
		assertThat(ToolProvider.getSystemJavaCompiler()
			.run(null, null, null, "-proc:none", "-d", folder.toString(), source.toString())).isZero();
		List<URL> classPath = new ArrayList<>(List.of(folder.toUri().toURL()));
		for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
			classPath.add(Path.of(entry).toUri().toURL());
		}
		try (URLClassLoader loader = new URLClassLoader(classPath.toArray(URL[]::new),
				ClassLoader.getPlatformClassLoader())) {
			Consumer<Class<?>> declareList = (Consumer<Class<?>>) loader.loadClass(DeclareList.class.getName())
				.getConstructor()
				.newInstance();
			declareList.accept(String.class);
			assertThatIllegalStateException().isThrownBy(() -> declareList.accept(loader.loadClass("kotlin.Cart")))
				.withMessageContainingAll("kotlin.Cart", "default values");
		}
	}

	public static final class DeclareList implements Consumer<Class<?>> {

		@Override
		public void accept(Class<?> element) {
			Codecs.of(ResolvableType.forClassWithGenerics(List.class, element).getType(), Usage.STATE);
		}

	}

}

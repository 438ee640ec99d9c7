package dev.sm.internal.ownership.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.ReflectionSupport;

import org.springframework.util.FileSystemUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs a test against a copy of main code that has every {@link Mutation}, each behind
 * its switch. So the copy is compiled once, and the JIT compiler warms up once. The
 * test's parameters must not be types of sm, because these are loaded a second time.
 */
public final class MutatedCode implements InvocationInterceptor {

	private static final Path SOURCES = Path.of("src/main/java/dev/sm/internal");

	private static final Path OUTPUT = Path.of("target/mutated");

	private static ClassLoader loader;

	@Override
	public void interceptTestMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> test,
			ExtensionContext context) throws Exception {
		invocation.skip();
		Class<?> copy = loader().loadClass(test.getTargetClass().getName());
		Method method = copy.getDeclaredMethod(test.getExecutable().getName(),
				test.getExecutable().getParameterTypes());
		ReflectionSupport.invokeMethod(method, ReflectionSupport.newInstance(copy), test.getArguments().toArray());
	}

	@Override
	public void interceptTestTemplateMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> test,
			ExtensionContext context) throws Exception {
		interceptTestMethod(invocation, test, context);
	}

	private static synchronized ClassLoader loader() throws IOException {
		if (loader == null) {
			FileSystemUtils.deleteRecursively(OUTPUT);
			Files.createDirectories(OUTPUT);
			compile(mutate());
			loader = new Loader();
		}
		return loader;
	}

	private static Set<Path> mutate() throws IOException {
		Map<Path, String> copies = new TreeMap<>();
		for (Mutation mutation : Mutation.values()) {
			for (Mutation.Edit edit : mutation.edits()) {
				Path source = SOURCES.resolve(edit.type().replace('.', '/') + ".java");
				Path copy = OUTPUT.resolve(source.getFileName());
				copies.put(copy, edit.apply(mutation, copies.getOrDefault(copy, Files.readString(source))));
			}
		}
		for (Map.Entry<Path, String> copy : copies.entrySet()) {
			Files.writeString(copy.getKey(), copy.getValue());
		}
		return copies.keySet();
	}

	private static void compile(Set<Path> sources) throws IOException {
		JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
		List<String> options = List.of("-proc:none", "-d", OUTPUT.toString(), "-classpath",
				System.getProperty("java.class.path"));
		StringWriter errors = new StringWriter();
		try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
			boolean compiled = compiler
				.getTask(errors, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
				.call();
			assertThat(compiled).as("the mutated code compiles: %s", errors).isTrue();
		}
	}

	/** Loads all classes of sm itself, so that they use the mutated ones. */
	private static final class Loader extends ClassLoader {

		private Loader() {
			super(MutatedCode.class.getClassLoader());
		}

		@Override
		protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
			if (!name.startsWith("dev.sm.")) {
				return super.loadClass(name, resolve);
			}
			Class<?> loaded = findLoadedClass(name);
			return (loaded != null) ? loaded : findClass(name);
		}

		@Override
		protected Class<?> findClass(String name) throws ClassNotFoundException {
			String file = name.replace('.', '/') + ".class";
			Path mutated = OUTPUT.resolve(file);
			try (InputStream in = Files.exists(mutated) ? Files.newInputStream(mutated)
					: getParent().getResourceAsStream(file)) {
				if (in == null) {
					throw new ClassNotFoundException(name);
				}
				byte[] bytes = in.readAllBytes();
				return defineClass(name, bytes, 0, bytes.length);
			}
			catch (IOException ex) {
				throw new ClassNotFoundException(name, ex);
			}
		}

	}

}

package dev.sm.internal.ownership;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.springframework.beans.factory.annotation.ParameterResolutionDelegate;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;
import org.springframework.util.ReflectionUtils;

/** Filter for searches among beans. Most are Spring's, and would slow the start. */
public final class ApplicationClasses {

	private ApplicationClasses() {
	}

	/**
	 * Whether the application may have written a class, or taken it from a sample. A
	 * class whose methods name an absent library counts only if they have sm's
	 * annotations. Then the search fails, and does not ignore them.
	 */
	public static boolean mayBeOne(Class<?> type) {
		String name = type.getName();
		return !name.startsWith("java.") && (!name.startsWith("org.springframework.") || name.contains(".samples."))
				&& (hierarchy(type).allMatch(ApplicationClasses::isReadable)
						|| hierarchy(type).anyMatch(ApplicationClasses::hasAnnotatedMethod));
	}

	private static Stream<Class<?>> hierarchy(Class<?> type) {
		Stream<Class<?>> parents = Stream.concat(Stream.ofNullable(type.getSuperclass()),
				Stream.of(type.getInterfaces()));
		return Stream.concat(Stream.of(type), parents.flatMap(ApplicationClasses::hierarchy));
	}

	private static boolean isReadable(Class<?> type) {
		try {
			ReflectionUtils.getDeclaredMethods(type);
			return true;
		}
		catch (IllegalStateException ex) {
			return false;
		}
	}

	private static boolean hasAnnotatedMethod(Class<?> type) {
		try {
			return !type.getName().startsWith("java.")
					&& new SimpleMetadataReaderFactory(type.getClassLoader()).getMetadataReader(type.getName())
						.getAnnotationMetadata()
						.getDeclaredMethods()
						.stream()
						.flatMap((method) -> method.getAnnotations().stream())
						.anyMatch((annotation) -> annotation.getType().getName().startsWith("dev.sm."));
		}
		catch (IOException ex) {
			// a generated class has no file
			return false;
		}
	}

	/** Whether a parameter has {@code @Value}, {@code @Autowired} or a qualifier. */
	public static boolean expectsInjection(Method method) {
		return IntStream.range(0, method.getParameterCount())
			.anyMatch((i) -> ParameterResolutionDelegate.isAutowirable(method.getParameters()[i], i));
	}

}

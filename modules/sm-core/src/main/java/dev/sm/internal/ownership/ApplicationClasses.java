package dev.sm.internal.ownership;

import java.util.stream.Stream;

import org.springframework.util.ReflectionUtils;

/**
 * Decides which bean classes are searched for shard handlers and jobs. Most beans are
 * Spring's own, and searching them would only slow down the start.
 */
public final class ApplicationClasses {

	private ApplicationClasses() {
	}

	/**
	 * Whether a class may be the application's own, or come from one of Spring's samples.
	 * Returns false if its methods refer to a library that is not on the class path,
	 * because reflection would fail on them.
	 */
	public static boolean mayBeApplicationClass(Class<?> type) {
		String name = type.getName();
		boolean ofJava = name.startsWith("java.");
		boolean ofSpring = name.startsWith("org.springframework.") && !name.contains(".samples.");
		return !ofJava && !ofSpring && hierarchy(type).allMatch(ApplicationClasses::isReadable);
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

}

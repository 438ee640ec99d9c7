package dev.sm.internal.ownership;

/** Filter for searches among beans. Most are Spring's, and would slow the start. */
public final class ApplicationClasses {

	private ApplicationClasses() {
	}

	/** Whether the application may have written a class, or taken it from a sample. */
	public static boolean mayBeOne(Class<?> type) {
		String name = type.getName();
		return !name.startsWith("java.") && (!name.startsWith("org.springframework.") || name.contains(".samples."));
	}

}

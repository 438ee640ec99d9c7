package dev.sm.internal.ownership;

/**
 * The identity of an application, which is the same on all its instances. The store
 * records which application a service belongs to, so that two applications that choose
 * the same service name do not split its shards between them.
 *
 * @param name the name of the application's own service. A renamed application keeps it
 * by setting {@code sm.service}
 * @param mainClass the main class of an application that has no name, to tell it from
 * other unnamed ones; otherwise {@code ""}
 */
public record Application(String name, String mainClass) {

	public static Application named(String name) {
		return new Application(name, "");
	}

	/**
	 * Whether both are the same application. Main classes are compared only if both have
	 * one, so that an unnamed application keeps its services when it sets {@code
	 * sm.service} to the name that it had by default.
	 */
	public boolean isSameAs(Application other) {
		boolean mainClassUnknown = this.mainClass.isEmpty() || other.mainClass.isEmpty();
		return this.name.equals(other.name) && (mainClassUnknown || this.mainClass.equals(other.mainClass));
	}

	@Override
	public String toString() {
		return this.mainClass.isEmpty() ? "'" + this.name + "'" : this.mainClass + ", which has no name";
	}

}

package dev.sm.internal.ownership.document;

import java.util.Objects;

/**
 * The release of sm that an instance runs, as it publishes it in its registrations.
 *
 * @param version the version in the manifest of sm's jar; only operators read it
 * @param protocol the protocol level. It rises with each change of documents or calls
 * that the previous release could not understand. An instance may use such a change only
 * when all others have reached its level
 */
public record Release(String version, int protocol) {

	/** The release of an instance whose registration names none. */
	static final Release UNKNOWN = new Release("unknown", 0);

	/** The release of this instance. */
	public static final Release OWN = new Release(
			Objects.requireNonNullElse(Release.class.getPackage().getImplementationVersion(), UNKNOWN.version), 1);

}

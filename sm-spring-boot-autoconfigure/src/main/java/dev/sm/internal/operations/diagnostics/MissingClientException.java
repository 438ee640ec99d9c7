package dev.sm.internal.operations.diagnostics;

import java.util.List;

/** Thrown when a selected feature needs a library that is not on the class path. */
@SuppressWarnings("serial")
public final class MissingClientException extends StartFailureException {

	MissingClientException(String need, String alternative, List<String> coordinates) {
		super(need + ", but the client library for it is not on the class path.",
				"Add " + String.join(" and ", coordinates) + " to the dependencies, or " + alternative + ".", null);
	}

}

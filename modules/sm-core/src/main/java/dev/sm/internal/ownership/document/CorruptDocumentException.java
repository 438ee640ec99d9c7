package dev.sm.internal.ownership.document;

/**
 * Thrown when a stored document cannot be read, because it is damaged or of an unknown
 * version.
 */
@SuppressWarnings("serial")
public class CorruptDocumentException extends RuntimeException {

	public CorruptDocumentException(String message) {
		super(message);
	}

}

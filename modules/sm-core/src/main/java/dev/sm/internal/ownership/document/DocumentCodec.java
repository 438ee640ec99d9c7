package dev.sm.internal.ownership.document;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;

import dev.sm.internal.ownership.Application;

/**
 * Encodes and decodes the small documents {@code controller}, {@code epoch} and
 * {@code application}, and provides the validation that is common to all documents.
 */
public final class DocumentCodec {

	/**
	 * The highest epoch that a document may contain. Lua and JavaScript compare integers
	 * exactly only up to 2^53, and this maximum leaves room for further epochs below that
	 * limit.
	 */
	private static final long MAX_EPOCH = (1L << 53) - (1L << 32);

	private static final int MAX_REASON_LENGTH = 1000;

	private DocumentCodec() {
	}

	/**
	 * Splits a document into lines of fields, and passes the lines to a reader. Any
	 * runtime exception is translated into a {@link CorruptDocumentException}, so readers
	 * need not check for missing fields or malformed numbers.
	 */
	static <T> T read(String text, Function<List<List<String>>, T> reader) {
		try {
			return reader.apply(TabSeparatedFormat.read(text));
		}
		catch (CorruptDocumentException ex) {
			throw ex;
		}
		catch (RuntimeException ex) {
			throw new CorruptDocumentException("it cannot be read (" + ex.getMessage() + ")");
		}
	}

	public static String encodeController(String sessionId, String participantId) {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, sessionId, participantId);
	}

	/**
	 * Decodes the {@code controller} document, and returns the controller's participant
	 * id.
	 */
	public static String readController(String text) {
		return read(text, (lines) -> lines.get(0).get(2));
	}

	/**
	 * Truncates a reason to the maximum length. If the truncation splits a surrogate
	 * pair, the round trip through UTF-8 replaces the remaining half with a question
	 * mark.
	 */
	public static String truncateReason(String text) {
		String reason = text.substring(0, Math.min(MAX_REASON_LENGTH, text.length()));
		return new String(reason.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
	}

	public static String encodeEpoch(long epoch) {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, epoch);
	}

	static long checkEpoch(long epoch) {
		if (epoch < 0 || epoch > MAX_EPOCH) {
			throw new CorruptDocumentException("an epoch must be between 0 and " + MAX_EPOCH + " (was " + epoch + ")");
		}
		return epoch;
	}

	public static long readEpoch(String text) {
		return read(text, (lines) -> checkEpoch(Long.parseLong(lines.get(0).get(1))));
	}

	/**
	 * Encodes the {@code application} document, which records the application that the
	 * service belongs to.
	 */
	public static String encodeApplication(Application application) {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, application.name(), application.mainClass());
	}

	public static Application readApplication(String text) {
		return read(text, (lines) -> new Application(lines.get(0).get(1), lines.get(0).get(2)));
	}

}

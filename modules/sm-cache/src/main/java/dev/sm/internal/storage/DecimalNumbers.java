package dev.sm.internal.storage;

import java.nio.charset.StandardCharsets;

import dev.sm.storage.NodeCommandException;
import org.jspecify.annotations.Nullable;

/**
 * Increments for the types of node that have no such command. As in Redis, a number is
 * stored as decimal digits.
 */
public final class DecimalNumbers {

	private DecimalNumbers() {
	}

	public static byte[] encode(long number) {
		return Long.toString(number).getBytes(StandardCharsets.US_ASCII);
	}

	/**
	 * Adds to a stored number.
	 * @param value the stored value, or {@code null} for 0
	 * @throws NodeCommandException if the value is not a number or the sum overflows
	 */
	public static long add(String node, byte @Nullable [] value, long delta) {
		String text = (value != null) ? new String(value, StandardCharsets.ISO_8859_1) : "0";
		try {
			long number = Long.parseLong(text);
			// Like Redis, reject forms such as "+1" and "01".
			if (Long.toString(number).equals(text)) {
				return Math.addExact(number, delta);
			}
		}
		catch (ArithmeticException ex) {
			throw new NodeCommandException(
					"node '" + node + "': the sum must fit into 64 bits, and adding " + delta + " would not", ex);
		}
		catch (NumberFormatException ex) {
			// Its message quotes the value.
			throw notANumber(node);
		}
		throw notANumber(node);
	}

	private static NodeCommandException notANumber(String node) {
		return new NodeCommandException(
				"node '" + node + "': the value must be a whole number of 64 bits to be incremented", null);
	}

}

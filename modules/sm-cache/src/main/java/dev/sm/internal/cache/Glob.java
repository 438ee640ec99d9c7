package dev.sm.internal.cache;

import java.io.ByteArrayOutputStream;

/**
 * Pattern of keys, as Redis defines it for {@code KEYS} and {@code SCAN}: {@code *},
 * {@code ?}, {@code [a-c]}, {@code [^a]}, and {@code \} before a special character. It
 * compares bytes. Immutable.
 */
public final class Glob {

	private static final int NO_MATCH = -1;

	private final byte[] pattern;

	public Glob(byte[] pattern) {
		this.pattern = pattern.clone();
	}

	/** Returns the bytes that every matching key starts with. */
	public byte[] prefix() {
		ByteArrayOutputStream prefix = new ByteArrayOutputStream();
		for (int at = 0; at < this.pattern.length && "*?[".indexOf(this.pattern[at]) < 0; at++) {
			if (isEscape(at)) {
				at++;
			}
			prefix.write(this.pattern[at]);
		}
		return prefix.toByteArray();
	}

	public boolean matches(byte[] key) {
		int at = 0;
		int read = 0;
		int afterStar = NO_MATCH;
		int starEnd = 0;
		while (read < key.length || at < this.pattern.length) {
			if (at < this.pattern.length && this.pattern[at] == '*') {
				afterStar = ++at;
				starEnd = read;
				continue;
			}
			at = (at < this.pattern.length && read < key.length) ? matchByte(at, key[read++]) : NO_MATCH;
			if (at == NO_MATCH) {
				if (afterStar == NO_MATCH || starEnd == key.length) {
					return false;
				}
				// Backtrack: let the last star match one more byte.
				at = afterStar;
				read = ++starEnd;
			}
		}
		return true;
	}

	/**
	 * Matches one byte, and returns the next position in the pattern, or
	 * {@link #NO_MATCH}.
	 */
	private int matchByte(int at, byte actual) {
		if (this.pattern[at] == '[') {
			return matchSet(at + 1, actual);
		}
		if (isEscape(at)) {
			return (this.pattern[at + 1] == actual) ? at + 2 : NO_MATCH;
		}
		return (this.pattern[at] == '?' || this.pattern[at] == actual) ? at + 1 : NO_MATCH;
	}

	private int matchSet(int start, byte actual) {
		boolean negated = start < this.pattern.length && this.pattern[start] == '^';
		boolean found = false;
		int at = negated ? start + 1 : start;
		for (; at < this.pattern.length && this.pattern[at] != ']'; at++) {
			boolean range = !isEscape(at) && at + 2 < this.pattern.length && this.pattern[at + 1] == '-';
			if (isEscape(at)) {
				at++;
			}
			byte from = this.pattern[at];
			if (range) {
				at += 2;
			}
			found |= actual >= Math.min(from, this.pattern[at]) && actual <= Math.max(from, this.pattern[at]);
		}
		return (found != negated) ? Math.min(at + 1, this.pattern.length) : NO_MATCH;
	}

	private boolean isEscape(int at) {
		return this.pattern[at] == '\\' && at + 1 < this.pattern.length;
	}

}

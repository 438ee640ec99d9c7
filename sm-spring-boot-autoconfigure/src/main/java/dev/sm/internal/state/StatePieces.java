package dev.sm.internal.state;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Enumeration;
import java.util.function.IntFunction;

import org.jspecify.annotations.Nullable;

/** Reader for a state that is stored in several pieces. */
@SuppressWarnings("JdkObsolete") // SequenceInputStream takes an Enumeration
final class StatePieces implements Enumeration<InputStream> {

	/** The size of a piece. */
	static final int SIZE = 512 * 1024;

	private final IntFunction<byte @Nullable []> pieces;

	private int count;

	private byte @Nullable [] next;

	private StatePieces(IntFunction<byte @Nullable []> pieces) {
		this.pieces = pieces;
		this.next = pieces.apply(0);
	}

	/**
	 * Joins the pieces.
	 * @param pieces returns each piece by its number, and {@code null} after the last
	 * @return the state, or {@code null} if there is none
	 */
	static @Nullable InputStream open(IntFunction<byte @Nullable []> pieces) {
		StatePieces all = new StatePieces(pieces);
		return (all.next == null) ? null : new SequenceInputStream(all) {
			@Override
			public void close() {
				// the superclass would fetch all remaining pieces
			}
		};
	}

	@Override
	public boolean hasMoreElements() {
		return this.next != null;
	}

	@Override
	public InputStream nextElement() {
		InputStream piece = new ByteArrayInputStream((this.next != null) ? this.next : new byte[0]);
		this.next = this.pieces.apply(++this.count);
		return piece;
	}

}

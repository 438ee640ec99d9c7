package dev.sm.internal.routing.servlet;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;

/**
 * A limit for the forms that are in memory while their requests are on the way to an
 * owner. No thread waits with them, so threads do not limit them. Thread-safe.
 */
final class HeldForms {

	private final long maxBytes;

	private final AtomicLong held = new AtomicLong();

	HeldForms(long maxBytes) {
		this.maxBytes = maxBytes;
	}

	/** Takes a form, if there is room. */
	boolean take(int bytes) {
		boolean fits = this.held.addAndGet(bytes) <= this.maxBytes;
		if (!fits) {
			this.held.addAndGet(-bytes);
		}
		return fits;
	}

	/** Gives the room back when a request has ended. */
	AsyncListener untilEnd(int bytes) {
		return new End(bytes);
	}

	private final class End implements AsyncListener {

		private final int bytes;

		private final AtomicBoolean ended = new AtomicBoolean();

		private End(int bytes) {
			this.bytes = bytes;
		}

		@Override
		public void onComplete(AsyncEvent event) {
			if (this.ended.compareAndSet(false, true)) {
				HeldForms.this.held.addAndGet(-this.bytes);
			}
		}

		@Override
		public void onTimeout(AsyncEvent event) {
			// its completion follows
		}

		@Override
		public void onError(AsyncEvent event) {
			// its completion follows
		}

		@Override
		public void onStartAsync(AsyncEvent event) {
			event.getAsyncContext().addListener(this);
		}

	}

}

package dev.sm.internal.routing.reactive;

import java.util.function.Consumer;

import dev.sm.internal.routing.forward.ProxiedRequest;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;

import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;

/**
 * Body of a request that is received buffer by buffer, as fast as the owner reads it.
 * Thread-safe.
 */
final class FluxBody extends BaseSubscriber<DataBuffer> implements ProxiedRequest.Source {

	private final Flux<DataBuffer> body;

	private Runnable ready = () -> {
	};

	private Consumer<Throwable> failed = (cause) -> {
	};

	private @Nullable DataBuffer buffer;

	private boolean complete;

	FluxBody(Flux<DataBuffer> body) {
		this.body = body;
	}

	@Override
	public void start(Runnable ready, Consumer<Throwable> failed) {
		this.ready = ready;
		this.failed = failed;
		this.body.subscribe(this);
	}

	@Override
	public synchronized int read(byte[] target) {
		DataBuffer buffer = this.buffer;
		if (buffer == null) {
			return this.complete ? -1 : 0;
		}
		int length = Math.min(buffer.readableByteCount(), target.length);
		buffer.read(target, 0, length);
		if (buffer.readableByteCount() == 0) {
			release();
			request(1);
		}
		return length;
	}

	private void release() {
		DataBufferUtils.release(this.buffer);
		this.buffer = null;
	}

	@Override
	public synchronized void stop() {
		dispose();
		release();
	}

	@Override
	protected void hookOnSubscribe(Subscription subscription) {
		subscription.request(1);
	}

	@Override
	protected void hookOnNext(DataBuffer next) {
		synchronized (this) {
			if (isDisposed()) {
				DataBufferUtils.release(next);
				return;
			}
			this.buffer = next;
		}
		this.ready.run();
	}

	@Override
	protected void hookOnComplete() {
		synchronized (this) {
			this.complete = true;
		}
		this.ready.run();
	}

	@Override
	protected void hookOnError(Throwable failure) {
		this.failed.accept(failure);
	}

}

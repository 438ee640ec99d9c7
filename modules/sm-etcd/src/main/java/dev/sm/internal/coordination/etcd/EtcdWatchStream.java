package dev.sm.internal.coordination.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.Watch.Watcher;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Stream of one jetcd watch, until its first failure.
 */
final class EtcdWatchStream implements Watch.Listener {

	private final EtcdWatch watch;

	private final Client client;

	private volatile @Nullable Watcher watcher;

	private volatile boolean ended;

	private volatile boolean responded = true;

	EtcdWatchStream(EtcdWatch watch, Client client) {
		this.watch = watch;
		this.client = client;
	}

	void begin(ByteSequence key, WatchOption option) {
		try {
			this.watcher = this.client.getWatchClient().watch(key, option, this);
		}
		catch (RuntimeException ex) {
			// the client was closed meanwhile
			onError(ex);
		}
		if (this.ended) {
			end();
		}
	}

	Client client() {
		return this.client;
	}

	void end() {
		this.ended = true;
		Watcher begun = this.watcher;
		if (begun != null) {
			begun.close();
		}
	}

	/**
	 * Requests a progress notification from the member.
	 * @return whether there was one since the last call
	 */
	boolean probe() {
		boolean alive = this.responded;
		this.responded = false;
		Watcher begun = this.watcher;
		if (alive && begun != null) {
			begun.requestProgress();
		}
		return alive;
	}

	@Override
	public void onNext(WatchResponse response) {
		this.responded = true;
		this.watch.run(this, () -> this.watch.onResponse(this, response));
	}

	@Override
	public void onError(Throwable failure) {
		this.watch.run(this, () -> this.watch.failed(this, failure));
	}

	@Override
	public void onCompleted() {
		if (!this.ended) {
			onError(new IllegalStateException("the member ended the watch"));
		}
	}

}

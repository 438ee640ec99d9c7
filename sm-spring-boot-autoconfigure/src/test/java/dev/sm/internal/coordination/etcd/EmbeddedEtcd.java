package dev.sm.internal.coordination.etcd;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * An etcd in this JVM, for machines without one: transactions, leases and watches over
 * its protocol, in memory. It has one member, no users and no compaction.
 */
final class EmbeddedEtcd implements AutoCloseable {

	private final EmbeddedEtcdKeys keys = new EmbeddedEtcdKeys();

	private final Map<Long, Lease> leases = new HashMap<>();

	private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

	private final Server server;

	private long lastLease = 1000;

	EmbeddedEtcd() {
		try {
			this.server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
				.maxInboundMessageSize(64 * 1024 * 1024)
				.addService(new Keys())
				.addService(new Leases())
				.addService(new Watches())
				.build()
				.start();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	List<URI> endpoints() {
		return List.of(URI.create("http://127.0.0.1:" + this.server.getPort()));
	}

	@Override
	public void close() {
		this.server.shutdownNow();
		this.timer.shutdownNow();
	}

	private synchronized long grant(long ttl) {
		long id = ++this.lastLease;
		this.leases.put(id, new Lease(ttl, 0));
		keepAlive(id);
		return id;
	}

	/** The time to live, or 0 if the lease has ended. */
	private synchronized long keepAlive(long id) {
		Lease lease = this.leases.get(id);
		if (lease == null) {
			return 0;
		}
		long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(lease.ttl());
		this.leases.put(id, new Lease(lease.ttl(), end));
		this.timer.schedule(() -> expire(id), lease.ttl(), TimeUnit.SECONDS);
		return lease.ttl();
	}

	private synchronized void expire(long id) {
		Lease lease = this.leases.get(id);
		if (lease != null && System.nanoTime() - lease.end() >= 0) {
			revoke(id);
		}
	}

	private synchronized boolean revoke(long id) {
		if (this.leases.remove(id) == null) {
			return false;
		}
		this.keys.removeLease(id);
		return true;
	}

	private synchronized TxnResponse commit(TxnRequest request) {
		return this.keys.commit(request, this.leases::containsKey);
	}

	private static <T> void answer(StreamObserver<T> observer, T response) {
		observer.onNext(response);
		observer.onCompleted();
	}

	/** How long a lease lives, and when it ends unless it is kept alive. */
	private record Lease(long ttl, long end) {
	}

	private final class Keys extends KVGrpc.KVImplBase {

		@Override
		public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
			answer(observer, EmbeddedEtcd.this.keys.range(request));
		}

		@Override
		public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
			try {
				answer(observer, commit(request));
			}
			catch (IllegalStateException ex) {
				observer.onError(Status.NOT_FOUND.withDescription(ex.getMessage()).asRuntimeException());
			}
		}

	}

	private final class Leases extends LeaseGrpc.LeaseImplBase {

		@Override
		public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
			answer(observer,
					LeaseGrantResponse.newBuilder().setID(grant(request.getTTL())).setTTL(request.getTTL()).build());
		}

		@Override
		public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
			if (revoke(request.getID())) {
				answer(observer, LeaseRevokeResponse.getDefaultInstance());
				return;
			}
			observer.onError(
					Status.NOT_FOUND.withDescription("etcdserver: requested lease not found").asRuntimeException());
		}

		@Override
		public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> observer) {
			return new Requests<>(observer,
					(request) -> observer.onNext(LeaseKeepAliveResponse.newBuilder()
						.setID(request.getID())
						.setTTL(keepAlive(request.getID()))
						.build()),
					() -> {
					});
		}

	}

	private final class Watches extends WatchGrpc.WatchImplBase {

		@Override
		public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
			Runnable end = () -> EmbeddedEtcd.this.keys.forget(observer);
			// without a handler, telling a client that has just left would fail the
			// transaction of another
			((ServerCallStreamObserver<WatchResponse>) observer).setOnCancelHandler(end);
			return new Requests<>(observer, (request) -> EmbeddedEtcd.this.keys.watch(request, observer), end);
		}

	}

	/** Passes each request of a stream on. */
	private record Requests<T>(StreamObserver<?> answers, Consumer<T> next, Runnable end) implements StreamObserver<T> {

		@Override
		public void onNext(T request) {
			this.next.accept(request);
		}

		@Override
		public void onError(Throwable ex) {
			this.end.run();
		}

		@Override
		public void onCompleted() {
			this.end.run();
			this.answers.onCompleted();
		}

	}

}

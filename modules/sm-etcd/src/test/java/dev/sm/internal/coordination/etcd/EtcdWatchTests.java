package dev.sm.internal.coordination.etcd;

import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import com.google.protobuf.ByteString;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Uses a fake server, because only etcd 3.4.38, 3.5.22, 3.6.2 and later ignore the
 * progress requests of a watch that starts at a future revision.
 */
@Timeout(60)
class EtcdWatchTests {

	private static final long REVISION = 7;

	private final CompletableFuture<Long> startRevision = new CompletableFuture<>();

	private final CompletableFuture<List<WatchEvent>> reported = new CompletableFuture<>();

	@Test
	void watchStartsAtARevisionThatExistsAndReportsOnlyLaterChanges() throws Exception {
		Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
			.addService(new Watches())
			.build()
			.start();
		try (EtcdCoordinationStore store = new EtcdCoordinationStore(
				new EtcdCoordinationStore.Settings(List.of(URI.create("http://127.0.0.1:" + server.getPort())), null,
						null, null, Duration.ofSeconds(20)))) {
			store.watch("/k", REVISION, new Listener());
			assertThat(this.startRevision.get()).isEqualTo(REVISION);
			assertThat(this.reported.get()).extracting(WatchEvent::key).containsExactly("/k/new");
		}
		finally {
			server.shutdownNow();
		}
	}

	private static Event put(String key, long revision) {
		return Event.newBuilder()
			.setKv(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(revision))
			.build();
	}

	private final class Listener implements WatchListener {

		@Override
		public void onEvents(List<WatchEvent> events, long revision) {
			EtcdWatchTests.this.reported.complete(events);
		}

		@Override
		public void onGap(String reason) {
			EtcdWatchTests.this.reported.completeExceptionally(new AssertionError(reason));
		}

	}

	private final class Watches extends WatchGrpc.WatchImplBase {

		@Override
		public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
			return new StreamObserver<>() {

				@Override
				public void onNext(WatchRequest request) {
					if (request.hasCreateRequest()) {
						EtcdWatchTests.this.startRevision.complete(request.getCreateRequest().getStartRevision());
						responses.onNext(WatchResponse.newBuilder()
							.setHeader(ResponseHeader.newBuilder().setRevision(REVISION))
							.setCreated(true)
							.build());
						responses.onNext(WatchResponse.newBuilder()
							.addEvents(put("/k/seen", REVISION))
							.addEvents(put("/k/new", REVISION + 1))
							.build());
					}
				}

				@Override
				public void onError(Throwable ex) {
				}

				@Override
				public void onCompleted() {
				}

			};
		}

	}

}

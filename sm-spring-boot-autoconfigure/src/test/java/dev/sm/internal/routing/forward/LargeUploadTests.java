package dev.sm.internal.routing.forward;

import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance that forwards an upload takes no more of it than the owner reads, so its
 * memory does not grow with the upload.
 */
@Tag("full")
@Timeout(120)
class LargeUploadTests {

	private static final long LENGTH = 256L << 20;

	/** The buffers of two connections, which the operating system may enlarge. */
	private static final long BUFFERS = 64L << 20;

	private final AtomicLong sent = new AtomicLong();

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void anUploadWaitsForItsOwner(boolean webFlux) throws Exception {
		String prefix = "/upload-" + webFlux;
		try (RoutedApplication first = start(webFlux, prefix, "p1");
				RoutedApplication second = start(webFlux, prefix, "p2")) {
			RoutedApplication.awaitSpread(first, second);
			CountDownLatch mayRead = new CountDownLatch(1);
			second.controller().mayLeave = mayRead;
			CompletableFuture<HttpResponse<String>> response = HttpClient.newHttpClient()
				.sendAsync(HttpRequest
					.newBuilder(URI.create(first.url() + "/body/" + second.handler().added.iterator().next()))
					.POST(BodyPublishers.ofInputStream(Zeros::new))
					.build(), BodyHandlers.ofString());
			Awaitility.await().until(() -> this.sent.get() > 0);
			AtomicLong before = new AtomicLong();
			Awaitility.await()
				.pollInterval(Duration.ofSeconds(1))
				.until(() -> before.getAndSet(this.sent.get()) == this.sent.get());
			assertThat(this.sent.get()).isLessThan(BUFFERS);
			mayRead.countDown();
			assertThat(response.get().body()).startsWith(LENGTH + " ");
		}
	}

	private static RoutedApplication start(boolean webFlux, String prefix, String id) {
		return webFlux ? WebFluxApplication.start(prefix, id) : RoutedApplication.start(prefix, id);
	}

	/** Counts what is taken from it. */
	private final class Zeros extends InputStream {

		private long left = LENGTH;

		@Override
		public int read() {
			throw new UnsupportedOperationException();
		}

		@Override
		public int read(byte[] target, int offset, int length) {
			int read = (int) Math.min(length, this.left);
			this.left -= read;
			LargeUploadTests.this.sent.addAndGet(read);
			return (read > 0) ? read : -1;
		}

	}

}

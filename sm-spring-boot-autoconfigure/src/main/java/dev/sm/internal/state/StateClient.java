package dev.sm.internal.state;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.function.SingletonSupplier;

/** HTTP client that reads states from the instances that keep them. */
final class StateClient {

	private static final Logger logger = LoggerFactory.getLogger(StateClient.class);

	private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

	private static final int OK = 200;

	private static final int NOT_FOUND = 404;

	private final Supplier<HttpClient> client;

	StateClient(Supplier<HttpClient> client) {
		this.client = SingletonSupplier.of(client);
	}

	/**
	 * Reads the next piece of a state.
	 * @return whether the other instance still has the state
	 * @throws IOException if it did not respond, or the connection was lost
	 */
	boolean read(StateReference reference, StateBuffer target) throws IOException, InterruptedException {
		long from = target.length();
		HttpResponse<byte[]> response = send(
				request(reference, "?from=" + from, reference.secret().name()).GET().build());
		if (response.statusCode() == NOT_FOUND) {
			return false;
		}
		byte[] piece = (response.statusCode() == OK) ? reference.secret().unsealPiece(response.body(), from) : null;
		if (piece == null) {
			throw new IOException(reference.source() + " responded with status " + response.statusCode() + " and "
					+ response.body().length + " bytes that are not the next piece of the state");
		}
		// the owner may have appended changes to a snapshot since
		int wanted = (int) Math.min(piece.length, reference.length() - from);
		target.write(piece, 0, wanted);
		return true;
	}

	/** Sends a sealed message to another instance, and returns its response. */
	String exchange(URI source, StateSecret secret, String message) throws IOException, InterruptedException {
		return exchange(source, secret, message, RESPONSE_TIMEOUT);
	}

	String exchange(URI source, StateSecret secret, String message, Duration timeout)
			throws IOException, InterruptedException {
		HttpResponse<byte[]> response = send(HttpRequest.newBuilder(source)
			.header("Authorization", StateRequests.SCHEME + secret.seal(message))
			.timeout(timeout)
			.POST(HttpRequest.BodyPublishers.noBody())
			.build());
		String body = secret.unseal(new String(response.body(), StandardCharsets.US_ASCII));
		if (body == null) {
			throw new IOException("another server responded, with status " + response.statusCode());
		}
		return body;
	}

	/** Sends a request and waits for the whole response, with a timeout. */
	private HttpResponse<byte[]> send(HttpRequest request) throws IOException, InterruptedException {
		CompletableFuture<HttpResponse<byte[]>> response = this.client.get()
			.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray());
		try {
			return response.get(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (TimeoutException ex) {
			throw new HttpTimeoutException("no response within " + RESPONSE_TIMEOUT.toSeconds() + " s");
		}
		catch (ExecutionException ex) {
			throw (ex.getCause() instanceof IOException failure) ? failure : new IOException(ex.getCause());
		}
		finally {
			response.cancel(true);
		}
	}

	/** Confirms to the other instance that it may delete the state. */
	void taken(StateReference reference) {
		HttpRequest request = request(reference, "", reference.secret().name() + "." + reference.secret().proof())
			.DELETE()
			.build();
		HttpClient client = this.client.get();
		client.sendAsync(request, HttpResponse.BodyHandlers.discarding())
			.exceptionallyCompose((error) -> client.sendAsync(request, HttpResponse.BodyHandlers.discarding()))
			.whenComplete((response, error) -> {
				if (error != null) {
					logger.debug("Could not confirm the transfer of a state to {}", reference.source(), error);
				}
			});
	}

	private static HttpRequest.Builder request(StateReference reference, String query, String permit) {
		return HttpRequest.newBuilder(URI.create(reference.source() + query))
			.timeout(RESPONSE_TIMEOUT)
			.header("Authorization", StateRequests.SCHEME + permit);
	}

}

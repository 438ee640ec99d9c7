package dev.sm.internal.coordination.consul;

import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import dev.sm.coordination.CoordinationException;

import org.springframework.http.ResponseEntity;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClientException;

/**
 * Sender that blocks the calling thread until the agent responds, or an interrupt ends
 * the request.
 */
final class BlockingConsulCalls implements ConsulCalls {

	private static final Duration RETRY_DELAY = Duration.ofMillis(50);

	private final ConsulConnection connection;

	private final ConsulApi api;

	private final Duration timeout;

	private final long start = System.nanoTime();

	private String lastFailure = "";

	BlockingConsulCalls(ConsulConnection connection, ConsulApi api, Duration timeout) {
		this.connection = connection;
		this.api = api;
		this.timeout = timeout;
	}

	@Override
	public ConsulResponse ask(String name, boolean repeatable, Function<ConsulApi, ResponseEntity<byte[]>> request) {
		while (true) {
			if (this.connection.isClosed()) {
				throw this.connection.closedException();
			}
			if (left() <= 0) {
				throw new CoordinationException("Consul at " + this.connection.name() + " did not respond to '" + name
						+ "' within " + this.timeout + this.lastFailure);
			}
			try {
				ConsulResponse response = ConsulResponse.of(request.apply(this.api));
				if (!repeatable || !response.isTransient() || !pause()) {
					return response;
				}
			}
			catch (RestClientException ex) {
				failed(name, repeatable, ex);
			}
			catch (RejectedExecutionException ex) {
				throw this.connection.closedException();
			}
		}
	}

	private void failed(String name, boolean repeatable, RestClientException failure) {
		Throwable cause = (failure instanceof ResourceAccessException && failure.getCause() != null)
				? failure.getCause() : failure;
		boolean late = cause instanceof HttpTimeoutException || left() <= 0;
		if (late) {
			this.connection.silent();
		}
		this.lastFailure = ": " + explain(cause);
		boolean again = repeatable || cause instanceof ConnectException;
		if (late || !again || Thread.currentThread().isInterrupted() || !pause()) {
			String what = late ? "did not respond to '" + name + "' within " + this.timeout : "failed '" + name + "'";
			throw new CoordinationException("Consul at " + this.connection.name() + " " + what + ": " + explain(cause),
					failure);
		}
	}

	private static String explain(Throwable cause) {
		if (cause instanceof ConnectException) {
			return "Connection refused or not possible";
		}
		return (cause.getMessage() != null) ? cause.getMessage() : cause.getClass().getSimpleName();
	}

	@Override
	public boolean pause() {
		if (left() <= 2 * RETRY_DELAY.toNanos()) {
			return false;
		}
		try {
			TimeUnit.NANOSECONDS.sleep(RETRY_DELAY.toNanos());
			return !this.connection.isClosed();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	private long left() {
		return this.timeout.toNanos() - (System.nanoTime() - this.start);
	}

	@Override
	public RuntimeException refused(String name, ConsulResponse response) {
		String what = response.isDenied() ? "denied '" + name + "' to the token that is configured"
				: "refused '" + name + "'";
		return new CoordinationException("Consul at " + this.connection.name() + " " + what + ": " + response.status()
				+ (response.text().isEmpty() ? "" : " " + response.text()));
	}

}

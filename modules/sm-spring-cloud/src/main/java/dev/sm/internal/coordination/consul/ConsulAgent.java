package dev.sm.internal.coordination.consul;

import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import javax.net.ssl.SSLException;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.consul.ConsulCoordinationStore.Settings;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Client of an agent's endpoint for transactions, which Spring Cloud Consul does not
 * have. Reads are transactions too, so no key is ever part of a URL. It uses one
 * connection for each calling thread, and closes it after a timeout. Thread-safe.
 */
final class ConsulAgent {

	/** The maximum number of operations in a transaction. */
	static final int MAX_OPERATIONS = 64;

	/** The maximum size of a request, unless the agent is configured otherwise. */
	private static final int DEFAULT_MAX_BYTES = 512 * 1024;

	/** The pauses after a rate limit, in which renewals get the agent's quota. */
	private static final int PAUSES_FOR_RENEWALS = 5;

	private static final int MAX_QUOTE = 300;

	private final Settings settings;

	private final ExecutorService threads = Threads.boundedPool(Threads.named("sm-consul"), 2, Duration.ofMinutes(1));

	private final HttpClient http;

	ConsulAgent(Settings settings) {
		this.settings = settings;
		HttpClient.Builder http = HttpClient.newBuilder()
			.version(HttpClient.Version.HTTP_1_1)
			// it would see the token
			.proxy(HttpClient.Builder.NO_PROXY)
			.connectTimeout(settings.requestTimeout())
			.executor(this.threads);
		this.http = ((settings.sslContext() != null) ? http.sslContext(settings.sslContext()) : http).build();
	}

	/** Whether every agent accepts a transaction of this size. */
	static boolean isSmall(List<ConsulOperation> operations) {
		// each takes 100 bytes of JSON, and up to 3 for a character of its key
		return operations.stream()
			.mapToInt((each) -> 100 + 3 * each.item().key().length() + each.item().value().length())
			.sum() <= DEFAULT_MAX_BYTES;
	}

	/** Sends a transaction until it has a result, as far as its kind allows. */
	Result send(Kind kind, List<ConsulOperation> operations, Deadline deadline) {
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(this.settings.agent() + "/v1/txn?consistent"))
			.PUT(HttpRequest.BodyPublishers.ofByteArray(
					JsonMapper.shared().writeValueAsBytes(operations.stream().map(ConsulOperation::json).toList())));
		String token = this.settings.token().get();
		if (token != null) {
			request.header("X-Consul-Token", token);
		}
		while (true) {
			CoordinationException failure;
			boolean notApplied;
			try {
				HttpResponse<byte[]> response = exchange(request.build(), deadline);
				int status = response.statusCode();
				if (status == 200 || status == 409) {
					return result(response, operations);
				}
				failure = refusal(status, quote(response));
				if (status < 500 && status != 429) {
					throw failure;
				}
				notApplied = status == 429 || quote(response).endsWith("No cluster leader");
				for (int i = 0; status == 429 && kind != Kind.RENEWAL && i < PAUSES_FOR_RENEWALS; i++) {
					deadline.backOff();
				}
			}
			catch (ExecutionException ex) {
				Throwable cause = Objects.requireNonNullElse(ex.getCause(), ex);
				if (cause instanceof SSLException && Causes.root(cause) instanceof GeneralSecurityException) {
					throw new StoreAccessException("The certificate of " + this + " is not accepted: "
							+ cause.getMessage() + ". Check 'spring.cloud.consul.tls'", cause);
				}
				notApplied = cause instanceof ConnectException;
				failure = new CoordinationException(this + " failed: " + (notApplied ? "cannot connect" : cause),
						cause);
			}
			if ((kind == Kind.ONCE && !notApplied) || !deadline.backOff()) {
				throw failure;
			}
		}
	}

	private HttpResponse<byte[]> exchange(HttpRequest request, Deadline deadline) throws ExecutionException {
		if (deadline.left().isNegative() || this.threads.isShutdown()) {
			throw new CoordinationException("the request to " + this + " timed out before it was sent");
		}
		CompletableFuture<HttpResponse<byte[]>> response = this.http.sendAsync(request,
				HttpResponse.BodyHandlers.ofByteArray());
		try {
			// the timeout of a request would not cover the body of the response
			return response.get(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (TimeoutException ex) {
			throw new CoordinationException(
					this + " did not respond within " + this.settings.requestTimeout().toMillis() + " ms");
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CoordinationException("interrupted while waiting for " + this, ex);
		}
		finally {
			response.cancel(true);
		}
	}

	private Result result(HttpResponse<byte[]> response, List<ConsulOperation> operations) {
		Map<String, ConsulItem> items = new TreeMap<>();
		Map<Integer, String> errors = new TreeMap<>();
		try {
			JsonNode json = JsonMapper.shared().readTree(response.body());
			for (JsonNode result : json.required("Results")) {
				ConsulItem item = ConsulItem.of(result.required("KV"));
				items.put(item.key(), item);
			}
			json.path("Errors")
				.forEach((error) -> errors.put(error.required("OpIndex").asInt(), error.required("What").asString()));
		}
		catch (JacksonException ex) {
			throw new CoordinationException(this + " sent something that is no result: " + quote(response));
		}
		errors.forEach((index, error) -> {
			if (error.contains("Permission denied")) {
				throw refusal(403, error + " (key '" + operations.get(index).item().key().substring(1) + "')");
			}
		});
		return new Result(items, errors.keySet().stream().map(operations::get).toList());
	}

	private CoordinationException refusal(int status, String reason) {
		String message = this + " refused the request: " + status + " " + reason;
		// a client agent passes on the refusal of a server with status 500
		if (status == 403 || reason.contains("ACL not found") || reason.contains("Permission denied")) {
			return new StoreAccessException(message + ". Set 'spring.cloud.consul.token' to a token with the rule"
					+ " key_prefix \"" + this.settings.prefix().substring(1) + "/\" { policy = \"write\" }", null);
		}
		if (status == 413) {
			return new CoordinationException(
					message + ". Set 'limits { txn_max_req_len = 2097152 }' in the configuration of the agent");
		}
		if (status < 500 && status != 408 && status != 429) {
			return new StoreAccessException(
					message + ". Check 'spring.cloud.consul.host', '.port', '.scheme' and '.path'", null);
		}
		return new CoordinationException(message);
	}

	private static String quote(HttpResponse<byte[]> response) {
		byte[] body = response.body();
		return new String(body, 0, Math.min(body.length, MAX_QUOTE), StandardCharsets.UTF_8)
			.replaceAll("\\p{Cntrl}+", " ")
			.strip();
	}

	void close() {
		this.http.shutdown();
		this.threads.shutdown();
	}

	@Override
	public String toString() {
		return "Consul at " + this.settings.agent();
	}

	/** When a transaction is sent again. */
	enum Kind {

		/** Only if it was certainly not applied. */
		ONCE,

		/** Also if its outcome is unknown. */
		REPEATABLE,

		/** As a repeatable one, and ahead of others at a rate limit. */
		RENEWAL

	}

	/**
	 * Result of a transaction.
	 *
	 * @param items the keys that it read or wrote, in their order
	 * @param failed the operations because of which nothing was applied
	 */
	record Result(Map<String, ConsulItem> items, List<ConsulOperation> failed) {

		boolean applied() {
			return this.failed.isEmpty();
		}

		ConsulItem item(String key) {
			ConsulItem item = this.items.get(key);
			if (item == null) {
				throw new StoreAccessException("Consul hides the key '" + key.substring(1)
						+ "' from the token. Remove the rule that denies it from the token's policy", null);
			}
			return item;
		}

	}

}

package dev.sm.internal.coordination.consul;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

import dev.sm.coordination.CoordinationException;
import dev.sm.internal.concurrent.DaemonThreads;

import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.support.RestClientAdapter;
import org.springframework.web.service.invoker.HttpServiceProxyFactory;
import org.springframework.web.util.DefaultUriBuilderFactory;

/**
 * Threads and HTTP clients of the Consul store. Each request uses a thread while it waits
 * for the response; each watch has one until it ends. Thread-safe.
 */
final class ConsulConnection {

	/** The maximum time that the agent delays the response to a watch. */
	static final Duration BLOCKING_QUERY_WAIT = Duration.ofSeconds(20);

	private final ConsulCoordinationStore.Settings settings;

	private final ConsulApi requests;

	private final ConsulApi waits;

	private final ExecutorService threads;

	private final ExecutorService io;

	private final Set<ConsulWatch> watches = ConcurrentHashMap.newKeySet();

	private final AtomicLong flags = new AtomicLong(ThreadLocalRandom.current().nextLong(1L << 62));

	private volatile boolean closed;

	ConsulConnection(ConsulCoordinationStore.Settings settings) {
		this.settings = settings;
		this.threads = Executors.newCachedThreadPool(DaemonThreads.named("sm-consul"));
		this.io = Executors.newCachedThreadPool(DaemonThreads.named("sm-consul-io"));
		HttpClient.Builder http = HttpClient.newBuilder()
			.version(HttpClient.Version.HTTP_1_1)
			// it would see the token, and end requests that wait for a change
			.proxy(HttpClient.Builder.NO_PROXY)
			.connectTimeout(settings.requestTimeout())
			.executor(this.io);
		if (settings.sslContext() != null) {
			http.sslContext(settings.sslContext());
		}
		HttpClient client = http.build();
		this.requests = api(client, settings.requestTimeout());
		// Consul adds up to a sixteenth, so that not all clients ask at once
		this.waits = api(client,
				BLOCKING_QUERY_WAIT.plus(BLOCKING_QUERY_WAIT.dividedBy(16)).plus(settings.requestTimeout()));
	}

	private ConsulApi api(HttpClient client, Duration timeout) {
		JdkClientHttpRequestFactory factory = new JdkClientHttpRequestFactory(client, this.io);
		factory.setReadTimeout(timeout);
		DefaultUriBuilderFactory uris = new DefaultUriBuilderFactory(this.settings.agent().toString());
		uris.setEncodingMode(DefaultUriBuilderFactory.EncodingMode.NONE);
		RestClient.Builder rest = RestClient.builder()
			.requestFactory(factory)
			.uriBuilderFactory(uris)
			.defaultStatusHandler(HttpStatusCode::isError, (request, response) -> {
			});
		if (this.settings.token() != null) {
			rest.defaultHeader("X-Consul-Token", this.settings.token());
		}
		return HttpServiceProxyFactory.builderFor(RestClientAdapter.create(rest.build()))
			.build()
			.createClient(ConsulApi.class);
	}

	/**
	 * Runs a task that sends requests to the agent, on another thread.
	 * @return completes with the result, or the exception of the task
	 */
	<T> CompletableFuture<T> submit(Task<T> task) {
		CompletableFuture<T> result = new CompletableFuture<>();
		BlockingConsulCalls calls = new BlockingConsulCalls(this, this.requests, this.settings.requestTimeout());
		try {
			this.threads.execute(() -> run(task, calls, result));
		}
		catch (RejectedExecutionException ex) {
			result.completeExceptionally(closedException());
		}
		return result;
	}

	private <T> void run(Task<T> task, BlockingConsulCalls calls, CompletableFuture<T> result) {
		try {
			result.complete(task.run(calls));
		}
		catch (RuntimeException ex) {
			result.completeExceptionally(this.closed ? closedException() : ex);
		}
	}

	/** Starts the thread of a watch; has no effect if the store is closed. */
	void start(ConsulWatch watch) {
		this.watches.add(watch);
		try {
			this.threads.execute(watch);
		}
		catch (RejectedExecutionException ex) {
			watch.close();
		}
	}

	void forget(ConsulWatch watch) {
		this.watches.remove(watch);
	}

	/**
	 * Notes that the agent has not responded in time, so that waiting requests on its
	 * connections are sent again.
	 */
	void silent() {
		this.watches.forEach(ConsulWatch::askAgain);
	}

	BlockingConsulCalls calls() {
		return new BlockingConsulCalls(this, this.requests, this.settings.requestTimeout());
	}

	BlockingConsulCalls waits() {
		return new BlockingConsulCalls(this, this.waits, BLOCKING_QUERY_WAIT);
	}

	/**
	 * Returns a number that no other write of this store uses, so that Consul treats each
	 * write as a change.
	 */
	long nextFlag() {
		return this.flags.incrementAndGet();
	}

	String newId() {
		return UUID.randomUUID().toString();
	}

	boolean isClosed() {
		return this.closed;
	}

	String name() {
		return this.settings.agent().toString();
	}

	CoordinationException closedException() {
		return new CoordinationException("the Consul store at " + name() + " is closed");
	}

	void close() {
		this.closed = true;
		this.watches.forEach(ConsulWatch::close);
		// interrupts what waits for a response, which fails its stage
		this.threads.shutdownNow();
		this.io.shutdown();
	}

	/** Task that sends requests to the agent. */
	interface Task<T> {

		T run(ConsulCalls calls);

	}

}

package dev.sm.internal.services.pushgateway;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Threads;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.http.MediaType;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/**
 * Client for the HTTP API of gateways. Thread-safe.
 */
public final class HttpGateways {

	/** The fields of a listed group that no client has pushed. */
	private static final Set<String> NOT_PUSHED = Set.of("labels", "last_push_successful", "push_time_seconds",
			"push_failure_time_seconds");

	/** Idle threads end by themselves. */
	private static final Executor THREADS = Threads.cachedPool("sm-pushgateway-request");

	private final RestClient quick;

	private final RestClient pushes;

	private final RestClient lists;

	private final Map<String, Listing> listings = new ConcurrentHashMap<>();

	/**
	 * Creates a client from one for each kind of request, because their timeouts differ.
	 * @param quick for probes and deletes, to which a gateway responds immediately
	 */
	public HttpGateways(RestClient quick, RestClient pushes, RestClient lists) {
		this.quick = quick;
		this.pushes = pushes;
		this.lists = lists;
	}

	private static URI uri(String node, String path) {
		return URI.create("http://" + node + path);
	}

	/**
	 * Queries several gateways concurrently, and leaves out the results that are null.
	 */
	private static <T> CompletableFuture<Map<String, T>> askAll(Set<String> nodes,
			Function<String, @Nullable T> request) {
		Map<String, T> results = new ConcurrentSkipListMap<>();
		return CompletableFuture.allOf(nodes.stream().map((node) -> CompletableFuture.runAsync(() -> {
			T result = request.apply(node);
			if (result != null) {
				results.put(node, result);
			}
		}, THREADS)).toArray(CompletableFuture[]::new)).thenApply((done) -> results);
	}

	/**
	 * Returns the healthy gateways, each with a text that identifies its process. Two
	 * addresses of one gateway have the same text.
	 */
	Map<String, String> probe(Set<String> nodes) {
		return askAll(nodes, this::identifyIfHealthy).join();
	}

	private @Nullable String identifyIfHealthy(String node) {
		try {
			if (!this.quick.get()
				.uri(uri(node, "/-/healthy"))
				.retrieve()
				.toBodilessEntity()
				.getStatusCode()
				.is2xxSuccessful()) {
				return null;
			}
			// The status has the flags of the process, and its start time in nanoseconds.
			return this.quick.get().uri(uri(node, "/api/v1/status")).retrieve().body(String.class);
		}
		catch (RestClientException ex) {
			return null;
		}
	}

	/**
	 * Lists the groups of all gateways, except for those that are away or accept no
	 * connection. A large gateway needs many seconds for that.
	 * @param withMetrics whether to keep the metrics of copies that are not in place
	 * @return the inventory, or {@link Inventory#NONE} as soon as the topology is
	 * replaced, so that nobody waits for a gateway that has failed meanwhile
	 */
	CompletableFuture<Inventory> inventory(GatewayTopology topology, boolean withMetrics) {
		CompletableFuture<Inventory> listed = askAll(topology.ring().reachable(),
				(node) -> list(node, topology,
						(key) -> RingNote.isNote(key) || (withMetrics && !topology.places(key, node))))
			.thenApply((copies) -> Inventory.of(copies, (copy) -> topology.places(copy.key(), copy.node())));
		return CompletableFuture.anyOf(listed, topology.replaced()).thenApply((first) -> listed.getNow(Inventory.NONE));
	}

	/**
	 * Reads one group at a time, because the list of a large gateway would fill the heap.
	 */
	private @Nullable List<GroupCopy> list(String node, GatewayTopology topology, Predicate<GroupKey> withMetrics) {
		long startedAtNanos = System.nanoTime();
		try {
			return this.lists.get().uri(uri(node, "/api/v1/metrics")).exchange((request, response) -> {
				if (!response.getStatusCode().is2xxSuccessful()) {
					throw response.createException();
				}
				List<GroupCopy> copies = new ArrayList<>();
				try (JsonParser json = JsonMapper.shared().createParser(response.getBody())) {
					// The response is {"status": "success", "data": [GROUP, ...]}.
					for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
						if (token == JsonToken.START_OBJECT && json.streamReadContext().getParent().inArray()) {
							copies.add(copy(node, topology, json.readValueAsTree(), withMetrics));
						}
					}
				}
				this.listings.keySet().retainAll(topology.ring().all());
				this.listings.put(node,
						new Listing(startedAtNanos,
								copies.stream()
									.map(GroupCopy::key)
									.filter((key) -> !topology.places(key, node))
									.collect(Collectors.toSet())));
				return copies;
			});
		}
		catch (ResourceAccessException ex) {
			if (Causes.contains(ex, ConnectException.class)) {
				return null;
			}
			throw ex;
		}
	}

	private static GroupCopy copy(String node, GatewayTopology topology, JsonNode group,
			Predicate<GroupKey> withMetrics) {
		Map<String, String> labels = new LinkedHashMap<>();
		group.path("labels").properties().forEach((label) -> labels.put(label.getKey(), label.getValue().asString("")));
		GroupKey key = GroupKey.of(labels);
		StringBuilder metrics = new StringBuilder();
		if (withMetrics.test(key)) {
			group.propertyStream()
				.filter((family) -> !NOT_PUSHED.contains(family.getKey()))
				.forEach(
						(family) -> metrics.append(FamilyText.of(family.getKey(), family.getValue(), labels.keySet())));
		}
		double pushedAtEpochSeconds = group.path("push_time_seconds").path("metrics").path(0).path("value").asDouble(0);
		return new GroupCopy(node, key, topology.sentAtEpochSeconds(node, pushedAtEpochSeconds), metrics.toString());
	}

	/** Returns the last list that this proxy has read from a gateway, if any. */
	@Nullable Listing lastListing(String node) {
		return this.listings.get(node);
	}

	/** Reads the lines that a gateway shows to Prometheus and that are wanted. */
	private List<String> scrape(String node, Predicate<String> wanted) {
		return this.pushes.get()
			.uri(uri(node, "/metrics"))
			.accept(MediaType.TEXT_PLAIN)
			.exchangeForRequiredValue((request, response) -> {
				if (!response.getStatusCode().is2xxSuccessful()) {
					throw response.createException();
				}
				List<String> lines = new ArrayList<>();
				try (BufferedReader text = new BufferedReader(
						new InputStreamReader(response.getBody(), StandardCharsets.UTF_8))) {
					for (String line = text.readLine(); line != null; line = text.readLine()) {
						if (wanted.test(line)) {
							lines.add(line);
						}
					}
				}
				return lines;
			});
	}

	/** Replaces a group on a gateway with a copy from another one. */
	void put(String node, GroupCopy copy) {
		String metrics = FamilyText.withClassicBuckets(copy.metrics(), (wanted) -> scrape(copy.node(), wanted));
		this.pushes.put()
			.uri(uri(node, copy.key().path()))
			.contentType(MediaType.TEXT_PLAIN)
			.body(metrics.getBytes(StandardCharsets.UTF_8))
			.retrieve()
			.toBodilessEntity();
	}

	void delete(String node, GroupKey key) {
		this.quick.delete().uri(uri(node, key.path())).retrieve().toBodilessEntity();
	}

	/**
	 * What a gateway has listed.
	 *
	 * @param strays its groups that belonged on another gateway at that time
	 */
	record Listing(long startedAtNanos, Set<GroupKey> strays) {

	}

}

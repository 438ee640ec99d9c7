package dev.sm.continuum;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * Load balancer that uses consistent hashing with bounded loads. A request goes to the
 * first node of its key, in order of preference, whose requests in flight are below its
 * bound. The bound is {@code (1 + epsilon) * mean * weight}, rounded up, and includes the
 * request itself. The mean is the load of a node with weight 1 if all requests in flight
 * were distributed by weight. So while the load is even, keys stay with their owners.
 * <p>
 * The requests in flight are counted by the name of the node, across continua, so one
 * object serves a changing set of nodes. Thread-safe and lock-free. Requests that start
 * at the same moment may not see each other.
 *
 * @see <a href="https://arxiv.org/abs/1608.01350">Mirrokni, Thorup and Zadimoghaddam,
 * Consistent Hashing with Bounded Loads</a>
 */
public final class BoundedLoad {

	private final double factor;

	private final Map<String, AtomicInteger> loads = new ConcurrentHashMap<>();

	private BoundedLoad(double epsilon) {
		this.factor = 1 + epsilon;
	}

	/**
	 * Creates a bound without requests in flight.
	 * @param epsilon how far the load of a node may exceed the mean: 0.25 is a quarter;
	 * above 0, at most 100
	 * @return the bound
	 * @throws IllegalArgumentException if epsilon is not in that range
	 */
	public static BoundedLoad withEpsilon(double epsilon) {
		if (!(epsilon > 0 && epsilon <= 100)) {
			throw new IllegalArgumentException("'epsilon' must be above 0 and at most 100 (was " + epsilon + ")");
		}
		return new BoundedLoad(epsilon);
	}

	/**
	 * Selects a node for a request and counts the request.
	 * @param continuum the nodes
	 * @param key the key of the request
	 * @return the place of the request; close it at the end of the request
	 */
	public Place enter(Continuum continuum, String key) {
		String owner = continuum.nodeFor(key);
		Capacity capacity = Capacity.of(this, continuum.spec(), (node) -> true);
		return capacity.admits(owner) ? new Place(owner, load(owner))
				: enter(capacity, continuum.nodesFor(key, ContinuumSpec.MAX_NODES));
	}

	/**
	 * Selects one of some nodes for a request. Requests to the other nodes are ignored.
	 * @param continuum the nodes
	 * @param key the key of the request
	 * @param usable decides which nodes may be selected; if none of them can hold keys,
	 * all may
	 * @return the place of the request; close it at the end of the request
	 */
	public Place enter(Continuum continuum, String key, Predicate<String> usable) {
		List<String> all = continuum.nodesFor(key, ContinuumSpec.MAX_NODES);
		List<String> nodes = all.stream().filter(usable).toList();
		return nodes.isEmpty() ? enter(Capacity.of(this, continuum.spec(), (node) -> true), all)
				: enter(Capacity.of(this, continuum.spec(), usable), nodes);
	}

	private Place enter(Capacity capacity, List<String> nodes) {
		for (String node : nodes) {
			if (capacity.admits(node)) {
				return new Place(node, load(node));
			}
		}
		// other requests were faster on every node, so the owner is as good as any
		AtomicInteger load = load(nodes.get(0));
		load.incrementAndGet();
		return new Place(nodes.get(0), load);
	}

	/**
	 * Returns the number of requests in flight to a node.
	 * @param node the name of the node
	 * @return the number
	 */
	public int inFlight(String node) {
		AtomicInteger load = this.loads.get(node);
		return (load != null) ? load.get() : 0;
	}

	private AtomicInteger load(String node) {
		return this.loads.computeIfAbsent(node, (name) -> new AtomicInteger());
	}

	/** Capacity of each node, for the total number of requests in flight at one time. */
	private record Capacity(BoundedLoad bound, ContinuumSpec spec, double perWeight) {

		static Capacity of(BoundedLoad bound, ContinuumSpec spec, Predicate<String> usable) {
			long requests = 1;
			long weight = 0;
			for (Map.Entry<String, Integer> node : spec.nodes().entrySet()) {
				if (node.getValue() > 0 && usable.test(node.getKey())) {
					weight += node.getValue();
					requests += bound.inFlight(node.getKey());
				}
			}
			return new Capacity(bound, spec, bound.factor * requests / Math.max(1, weight));
		}

		boolean admits(String node) {
			// slightly less, so that a whole product is not rounded up
			int most = (int) Math.ceil(this.perWeight * this.spec.nodes().getOrDefault(node, 0) - 1e-9);
			AtomicInteger load = this.bound.load(node);
			int now = load.get();
			while (now < most) {
				if (load.compareAndSet(now, now + 1)) {
					return true;
				}
				now = load.get();
			}
			return false;
		}

	}

	/**
	 * Place of a request on a node, until it is closed. Thread-safe; closing it again
	 * does nothing.
	 */
	public static final class Place implements AutoCloseable {

		private final String node;

		private final AtomicInteger load;

		private final AtomicInteger open = new AtomicInteger(1);

		private Place(String node, AtomicInteger load) {
			this.node = node;
			this.load = load;
		}

		/**
		 * Returns the node that the request goes to.
		 * @return the name of the node
		 */
		public String node() {
			return this.node;
		}

		@Override
		public void close() {
			if (this.open.compareAndSet(1, 0)) {
				this.load.decrementAndGet();
			}
		}

	}

}

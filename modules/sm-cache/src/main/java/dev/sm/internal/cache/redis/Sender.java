package dev.sm.internal.cache.redis;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.redis.CommandPlan.Part;
import dev.sm.internal.cache.topology.TaggedContinuum;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.NodeCommand.Resp;
import dev.sm.storage.RespValue;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Sender of commands through the dispatcher of a pool. All methods block, and fail with a
 * {@link DataAccessException}. Thread-safe.
 */
final class Sender {

	/** The maximum number of commands that one caller has in flight. */
	static final int BATCH = 500;

	private final Pool pool;

	Sender(Pool pool) {
		this.pool = pool;
	}

	/** Whether two keys always share a node, so that one command may use both. */
	boolean colocated(byte[] key, byte[] other) {
		Topology topology = this.pool.topology();
		return Arrays.equals(key, other) || Place.of(topology, key).equals(Place.of(topology, other));
	}

	/** Returns the nodes that hold keys, in the same order in all instances. */
	static List<PoolNode> nodes(Topology topology) {
		return topology.nodesWithKeys().stream().sorted(Comparator.comparing(PoolNode::id)).toList();
	}

	RespValue send(Part part) {
		return await(
				request(null, new Resp(List.of(part.words()), false, part.keys(), CommandTable.writes(part.words()))))
			.values()
			.get(0);
	}

	/**
	 * Sends commands in one request. All keys must be {@linkplain #colocated colocated}.
	 */
	Resp.Replies send(List<Part> parts, boolean atomic) {
		return await(request(null, resp(parts, atomic)));
	}

	/** Sends a command without keys. */
	RespValue send(PoolNode node, List<byte[]> words) {
		Resp resp = new Resp(List.of(words), false, List.of(), CommandTable.writes(words));
		return await(SingleKeyRequest.to(PoolOperation.EXECUTE, node, resp, null, Function.identity())).values().get(0);
	}

	private Resp.Replies await(SingleKeyRequest<Resp.Replies, Resp.Replies> request) {
		return this.pool.dispatcher().await(request);
	}

	/**
	 * Sends commands with any keys, and waits for all replies. Commands with the same
	 * hash tag keep their order.
	 * @return a completed future for each command, with its reply or its failure
	 */
	List<CompletableFuture<RespValue>> sendAll(List<Part> parts) {
		NodeExceptionTranslator.checkMayWait(() -> "a Redis command");
		List<CompletableFuture<RespValue>> replies = new ArrayList<>(parts.size());
		for (int start = 0; start < parts.size(); start += BATCH) {
			List<CompletableFuture<RespValue>> batch = batch(
					parts.subList(start, Math.min(parts.size(), start + BATCH)));
			try {
				Futures.all(batch).exceptionally((ex) -> null).get();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
				throw new DataAccessResourceFailureException("Redis commands in pool '" + this.pool.name()
						+ "' were interrupted; they may have been executed", ex);
			}
			catch (ExecutionException ex) {
				throw new IllegalStateException(ex);
			}
			replies.addAll(batch);
		}
		return replies;
	}

	/** Sends one request to each node, and one for each hash tag that may move. */
	private List<CompletableFuture<RespValue>> batch(List<Part> parts) {
		List<CompletableFuture<RespValue>> replies = new ArrayList<>(Collections.nCopies(parts.size(), null));
		List<CompletableFuture<?>> placedHere = new ArrayList<>();
		Topology topology = this.pool.topologies().acquire();
		try {
			groups(topology, parts).forEach((group, members) -> {
				PoolNode node = (group instanceof PoolNode fixed) ? fixed : null;
				CompletableFuture<List<RespValue>> sent = sendJoined(node, members.stream().map(parts::get).toList());
				for (int i = 0; i < members.size(); i++) {
					int index = i;
					replies.set(members.get(i), sent.thenApply((all) -> all.get(index)));
				}
				if (node != null) {
					placedHere.add(sent);
				}
			});
		}
		finally {
			// Keep the topology in use until the nodes that were chosen by it have
			// answered. Otherwise a migration could advance with these commands in
			// flight.
			Futures.all(placedHere).whenComplete((done, failure) -> topology.inFlight().end());
		}
		return replies;
	}

	/**
	 * Sends commands in one request, with the parts of an {@code MGET} as one command.
	 * @return the reply to each part, which is the value of its key for such a part
	 */
	private CompletableFuture<List<RespValue>> sendJoined(@Nullable PoolNode node, List<Part> parts) {
		List<Part> commands = new ArrayList<>();
		for (int start = 0, end = 1; start < parts.size(); start = end++) {
			Object mget = parts.get(start).mget();
			while (mget != null && end < parts.size() && mget.equals(parts.get(end).mget())) {
				end++;
			}
			commands.add((mget != null) ? Part.join(parts.subList(start, end)) : parts.get(start));
		}
		return this.pool.dispatcher().async(request(node, resp(commands, false))).thenApply((replies) -> {
			List<RespValue> values = new ArrayList<>(parts.size());
			for (int i = 0; i < commands.size(); i++) {
				values.addAll(commands.get(i).split(replies.values().get(i)));
			}
			return values;
		});
	}

	private Map<Object, List<Integer>> groups(Topology topology, List<Part> parts) {
		Map<Object, List<Integer>> groups = new LinkedHashMap<>();
		for (int i = 0; i < parts.size(); i++) {
			byte[] key = parts.get(i).keys().get(0);
			PoolNode owner = topology.owner(key);
			Object group = this.pool.topologies().needsMigrationCheck(topology, key, owner) ? Place.of(topology, key)
					: owner;
			groups.computeIfAbsent(group, (first) -> new ArrayList<>()).add(i);
		}
		return groups;
	}

	private static Resp resp(List<Part> parts, boolean atomic) {
		List<List<byte[]>> commands = new ArrayList<>(parts.size());
		List<byte[]> keys = new ArrayList<>();
		boolean writes = false;
		for (Part part : parts) {
			commands.add(part.words());
			keys.addAll(part.keys());
			writes = writes || CommandTable.writes(part.words());
		}
		return new Resp(commands, atomic, keys, writes);
	}

	private SingleKeyRequest<Resp.Replies, Resp.Replies> request(@Nullable PoolNode node, Resp resp) {
		byte[] key = resp.keys().get(0);
		return new SingleKeyRequest<>(PoolOperation.EXECUTE, this.pool.keys().original(key),
				(node != null) ? null : key, node, resp, null, Function.identity());
	}

	/**
	 * What two keys must share to be colocated: the hash tag, or the whole key if it has
	 * none, and the nodes. Equal tags normally imply equal nodes, except while a
	 * migration changes the characters that enclose a tag.
	 */
	private record Place(ByteBuffer tag, PoolNode owner, @Nullable PoolNode destination) {

		static Place of(Topology topology, byte[] key) {
			PoolNode owner = topology.owner(key);
			return new Place(ByteBuffer.wrap(TaggedContinuum.placed(key, topology.continuum().spec().hashTag())), owner,
					topology.destination(key, owner));
		}

	}

}

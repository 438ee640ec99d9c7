package dev.sm.internal.cache.redis;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.redis.Plan.Part;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.storage.NodeCommand.Resp;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.RespValue;

import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * The commands with cursors. A server's cursor means nothing to another server, so the
 * application's cursor also says where it is valid. A scan starts again if it no longer
 * is: it may repeat elements, as Redis may, and misses none. Thread-safe.
 */
final class Scans {

	private static final byte[] ALL = Words.bytes("*");

	private final Pool pool;

	private final Sender sender;

	Scans(Pool pool, Sender sender) {
		this.pool = pool;
		this.sender = sender;
	}

	/** Executes HSCAN, SSCAN or ZSCAN. */
	RespValue elements(Part command) {
		Cursor cursor = Cursor.parse(Words.keyword(command.words(), 2));
		while (true) {
			List<byte[]> words = new ArrayList<>(command.words());
			words.set(2, Words.bytes(cursor.onNode()));
			Resp.Replies replies = this.sender.send(List.of(new Part(words, command.keys())), false);
			int node = Cursor.scope(replies.node().hashCode());
			if (cursor.scope() == node || cursor.onNode().signum() == 0) {
				List<RespValue> page = replies.values().get(0).elements();
				BigInteger next = new BigInteger(Words.text(page.get(0).bytes()));
				return page((next.signum() == 0) ? Cursor.START : new Cursor(next, 0, node), page.get(1));
			}
			cursor = Cursor.START;
		}
	}

	/** Returns each key that matches a pattern once. */
	List<RespValue> keys(byte[] pattern) {
		Set<ByteBuffer> keys = new LinkedHashSet<>();
		byte[] cursor = Words.bytes(0);
		do {
			List<RespValue> page = scan(List.of(Words.bytes("SCAN"), cursor, Words.bytes("MATCH"), pattern,
					Words.bytes("COUNT"), Words.bytes(1000)))
				.elements();
			cursor = page.get(0).bytes();
			page.get(1).elements().forEach((key) -> keys.add(ByteBuffer.wrap(key.bytes())));
		}
		while (!"0".equals(Words.text(cursor)));
		return keys.stream().map(Words::string).toList();
	}

	/** Executes SCAN, on one node for each page. */
	RespValue scan(List<byte[]> words) {
		Topology topology = this.pool.topology();
		List<Leg> legs = legs(topology);
		int scope = Cursor.scope(Objects.hash(topology.migrationId(), topology.isMigrating(), topology.weights()));
		Cursor given = Cursor.parse(Words.keyword(words, 1));
		Cursor cursor = (given.scope() == scope && given.leg() < legs.size()) ? given : Cursor.START;
		Leg leg = legs.get(cursor.leg());
		List<RespValue> page = this.sender.send(leg.node(), onNode(words, cursor, leg.pass())).elements();
		RespValue keys = Words.array(keys(topology, leg, page.get(1).elements()));
		if (this.pool.topology() != topology) {
			return page(new Cursor(BigInteger.ZERO, 0, scope), keys);
		}
		BigInteger next = new BigInteger(Words.text(page.get(0).bytes()));
		int nextLeg = cursor.leg() + ((next.signum() == 0) ? 1 : 0);
		return page((nextLeg < legs.size()) ? new Cursor(next, nextLeg, scope) : Cursor.START, keys);
	}

	private static List<Leg> legs(Topology topology) {
		List<Leg> legs = new ArrayList<>();
		for (Pass pass : topology.isMigrating() ? List.of(Pass.values()) : List.of(Pass.OLD_PLACES)) {
			Sender.nodes(topology).forEach((node) -> legs.add(new Leg(node, pass)));
		}
		return legs;
	}

	private List<byte[]> onNode(List<byte[]> words, Cursor cursor, Pass pass) {
		List<byte[]> command = new ArrayList<>(List.of(words.get(0), Words.bytes(cursor.onNode())));
		byte[] pattern = ALL;
		for (int i = 2; i < words.size(); i += 2) {
			String option = Words.keyword(words, i);
			if (option.equals("MATCH") && i + 1 < words.size()) {
				pattern = words.get(i + 1);
			}
			else if (pass != Pass.MARKS || !option.equals("TYPE")) {
				command.addAll(words.subList(i, Math.min(words.size(), i + 2)));
			}
		}
		String prefix = ((pass == Pass.MARKS) ? ReservedKeys.MOVED : "") + this.pool.settings().keyPrefix();
		ByteArrayOutputStream match = new ByteArrayOutputStream();
		match.writeBytes(Words.bytes(prefix.replaceAll("[*?\\[\\]\\\\]", "\\\\$0")));
		match.writeBytes(pattern);
		command.addAll(2, List.of(Words.bytes("MATCH"), match.toByteArray()));
		return command;
	}

	/** Omits keys that commands would not find on this node. */
	private List<RespValue> keys(Topology topology, Leg leg, List<RespValue> found) {
		List<RespValue> keys = new ArrayList<>();
		int start = (leg.pass() == Pass.MARKS) ? ReservedKeys.MOVED.length() : 0;
		List<byte[]> names = found.stream()
			.map((name) -> Arrays.copyOfRange(name.bytes(), start, name.bytes().length))
			.toList();
		for (byte[] stored : this.sender.withoutNested(leg.node(), names)) {
			byte[] key = this.pool.keys().decode(stored);
			PoolNode owner = topology.owner(stored);
			PoolNode place = (leg.pass() == Pass.NEW_PLACES) ? topology.destination(stored, owner) : owner;
			if (key == null || place != leg.node()) {
				continue;
			}
			if (leg.pass() == Pass.MARKS) {
				// any command completes the move of its key
				this.sender.send(Part.of("EXISTS", stored));
			}
			else {
				keys.add(Words.string(key));
			}
		}
		return keys;
	}

	private static RespValue page(Cursor cursor, RespValue elements) {
		return Words.array(List.of(Words.string(Words.bytes(cursor.format())), elements));
	}

	/**
	 * Pass over all nodes. A key that the first pass misses has a mark, or has arrived.
	 * So after the second pass, it is in its new place for all of the third.
	 */
	private enum Pass {

		OLD_PLACES, MARKS, NEW_PLACES

	}

	private record Leg(PoolNode node, Pass pass) {

	}

	/**
	 * Cursor of the application, which is a number like those of Redis.
	 *
	 * @param scope the hash of the node or the topology for which it is valid
	 */
	private record Cursor(BigInteger onNode, int leg, int scope) {

		static final Cursor START = new Cursor(BigInteger.ZERO, 0, 0);

		private static final int SCOPES = 1 << 20;

		private static final int OWN_BITS = 31;

		static int scope(int hash) {
			return 1 + Math.floorMod(hash, SCOPES - 1);
		}

		static Cursor parse(String text) {
			if (!text.matches("[0-9]{1,40}")) {
				throw new InvalidDataAccessApiUsageException("a cursor must be 0, or that of the previous page");
			}
			BigInteger number = new BigInteger(text);
			int own = number.intValue() & Integer.MAX_VALUE;
			return new Cursor(number.shiftRight(OWN_BITS), own / SCOPES, own % SCOPES);
		}

		BigInteger format() {
			return this.onNode.shiftLeft(OWN_BITS).add(BigInteger.valueOf((long) this.leg * SCOPES + this.scope));
		}

	}

}

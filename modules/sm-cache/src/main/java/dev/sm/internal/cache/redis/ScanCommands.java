package dev.sm.internal.cache.redis;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import dev.sm.internal.cache.pool.KeyScan;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.redis.CommandPlan.Part;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand.Resp;
import dev.sm.storage.NodeCommand.Scan;
import dev.sm.storage.RespValue;
import dev.sm.storage.ScanPage;

import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * Executes SCAN and its relatives. A server's cursor means nothing to another server, so
 * the cursor that the application gets also says for which node or topology it is valid.
 * If that has changed, the scan starts again. It may then repeat elements, which Redis
 * allows, but it misses none. Thread-safe.
 */
final class ScanCommands {

	private static final byte[] ALL = CommandArguments.bytes("*");

	private static final int DEFAULT_COUNT = 10;

	private final Pool pool;

	private final Sender sender;

	ScanCommands(Pool pool, Sender sender) {
		this.pool = pool;
		this.sender = sender;
	}

	/** Executes HSCAN, SSCAN or ZSCAN. */
	RespValue elements(Part command) {
		Cursor cursor = Cursor.parse(CommandArguments.keyword(command.words(), 2));
		while (true) {
			List<byte[]> words = new ArrayList<>(command.words());
			words.set(2, CommandArguments.bytes(cursor.onNode()));
			Resp.Replies replies = this.sender.send(List.of(new Part(words, command.keys())), false);
			int node = Cursor.scope(replies.node().hashCode());
			if (cursor.scope() == node || cursor.onNode().signum() == 0) {
				List<RespValue> page = replies.values().get(0).elements();
				BigInteger next = new BigInteger(Utf8.text(page.get(0).bytes()));
				return page((next.signum() == 0) ? Cursor.START : new Cursor(next, 0, node), page.get(1));
			}
			cursor = Cursor.START;
		}
	}

	/** Returns each key that matches a pattern once. */
	List<RespValue> keys(byte[] pattern) {
		return KeyScan.matching(this.pool, pattern)
			.keys()
			.map(ByteBuffer::wrap)
			.distinct()
			.map(CommandArguments::string)
			.toList();
	}

	/** Executes SCAN, on one node for each page. */
	RespValue scan(List<byte[]> words) {
		byte[] pattern = ALL;
		int count = DEFAULT_COUNT;
		String type = null;
		for (int i = 2; i < words.size(); i += 2) {
			String option = CommandArguments.keyword(words, i);
			String value = CommandArguments.keyword(words, i + 1);
			if (option.equals("MATCH") && i + 1 < words.size()) {
				pattern = words.get(i + 1);
			}
			else if (option.equals("COUNT") && value.matches("[1-9][0-9]{0,18}")) {
				count = new BigInteger(value).min(BigInteger.valueOf(Scan.MAX_COUNT)).intValue();
			}
			else if (option.equals("TYPE") && !value.isEmpty()) {
				type = value;
			}
			else {
				return CommandArguments.error("ERR syntax error");
			}
		}
		KeyScan scan = KeyScan.matching(this.pool, pattern);
		Cursor given = Cursor.parse(CommandArguments.keyword(words, 1));
		if (given.scope() == Cursor.scope(scan.position().topology())) {
			scan.seek(given.leg(), (given.onNode().signum() == 0) ? ScanPage.START : given.onNode().toString());
		}
		List<byte[]> keys = scan.read(count);
		Cursor following = scan.isDone() ? Cursor.START : Cursor.of(scan.position());
		List<byte[]> wanted = (type != null) ? ofType(keys, type) : keys;
		return page(following, CommandArguments.array(wanted.stream().map(CommandArguments::string).toList()));
	}

	private List<byte[]> ofType(List<byte[]> keys, String type) {
		List<CompletableFuture<RespValue>> types = this.sender
			.sendAll(keys.stream().map((key) -> Part.of("TYPE", this.pool.keys().encode(key))).toList());
		return IntStream.range(0, keys.size())
			.filter((i) -> type.equalsIgnoreCase(Utf8.text(types.get(i).join().bytes())))
			.mapToObj(keys::get)
			.toList();
	}

	private static RespValue page(Cursor cursor, RespValue elements) {
		return CommandArguments
			.array(List.of(CommandArguments.string(CommandArguments.bytes(cursor.format())), elements));
	}

	/**
	 * The cursor that the application sees. Its parts are packed into one number, because
	 * clients expect that from Redis.
	 *
	 * @param onNode the cursor of the node that is being scanned
	 * @param leg how far a {@link KeyScan} has got in its sequence of nodes
	 * @param scope the hash of the node or the topology for which it is valid
	 */
	private record Cursor(BigInteger onNode, int leg, int scope) {

		static final Cursor START = new Cursor(BigInteger.ZERO, 0, 0);

		private static final int SCOPES = 1 << 20;

		private static final int OWN_BITS = 31;

		static int scope(int hash) {
			return 1 + Math.floorMod(hash, SCOPES - 1);
		}

		static Cursor of(KeyScan.Position position) {
			if (!position.cursor().matches("[0-9]*")) {
				throw CommandTable.refused("SCAN of a node that is not one Redis server",
						"its cursor is no number. Use ShardedTemplate.scan");
			}
			return new Cursor(new BigInteger("0" + position.cursor()), position.leg(), scope(position.topology()));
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

package dev.sm.internal.cache.redis;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.storage.RespValue;
import org.jspecify.annotations.Nullable;

/**
 * The plan by which a pool executes a Redis command of the application: the commands to
 * send to nodes, and how to combine their replies. {@link CommandPlanner} creates it.
 *
 * @param parts the commands to send to nodes; empty if {@code reply} sends the commands
 * itself
 * @param reply combines the replies of the parts. It is not called if any reply is an
 * error
 */
record CommandPlan(List<Part> parts, Function<List<RespValue>, RespValue> reply) {

	/**
	 * Returns a plan that cannot be pipelined. It runs its own steps, after all earlier
	 * commands have their replies.
	 */
	static CommandPlan alone(Supplier<RespValue> steps) {
		return new CommandPlan(List.of(), (none) -> steps.get());
	}

	RespValue merge(List<RespValue> replies) {
		for (RespValue part : replies) {
			if (part.type() == RespValue.Type.ERROR) {
				return part;
			}
		}
		return this.reply.apply(replies);
	}

	/**
	 * Command for one node.
	 *
	 * @param keys its stored keys, at least one. Unless it was {@linkplain #join joined},
	 * all have the same hash tag
	 * @param mget identifies the {@code MGET} of the application from which this part
	 * reads one key, or is {@code null}
	 */
	record Part(List<byte[]> words, List<byte[]> keys, @Nullable Object mget) {

		Part(List<byte[]> words, List<byte[]> keys) {
			this(words, keys, null);
		}

		static Part of(String name, byte[] key) {
			return new Part(List.of(CommandArguments.bytes(name), key), List.of(key));
		}

		/** Joins parts of one {@code MGET} that go to the same node. */
		static Part join(List<Part> parts) {
			List<byte[]> words = new ArrayList<>(parts.size() + 1);
			words.add(parts.getFirst().words().getFirst());
			parts.forEach((part) -> words.add(part.keys().getFirst()));
			return new Part(words, words.subList(1, words.size()), parts.getFirst().mget());
		}

		/** Returns a reply for each of the parts that were joined into this one. */
		List<RespValue> split(RespValue reply) {
			if (this.mget == null) {
				return List.of(reply);
			}
			return (reply.type() == RespValue.Type.ERROR) ? Collections.nCopies(this.keys.size(), reply)
					: reply.elements();
		}

	}

}

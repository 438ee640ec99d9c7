package dev.sm.internal.cache.redis;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.storage.RespValue;

/**
 * How a pool executes a command of the application.
 *
 * @param parts the commands to send to nodes; empty if {@code reply} sends what it needs
 * by itself
 * @param reply combines the replies of the parts. It is not called if one is an error
 */
record Plan(List<Part> parts, Function<List<RespValue>, RespValue> reply) {

	/**
	 * Returns a plan that cannot be pipelined. It runs its own steps, after all earlier
	 * commands have their replies.
	 */
	static Plan alone(Supplier<RespValue> steps) {
		return new Plan(List.of(), (none) -> steps.get());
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
	 * @param keys its stored keys, at least one, all with the same hash tag
	 */
	record Part(List<byte[]> words, List<byte[]> keys) {

		static Part of(String name, byte[] key) {
			return new Part(List.of(Words.bytes(name), key), List.of(key));
		}

	}

}

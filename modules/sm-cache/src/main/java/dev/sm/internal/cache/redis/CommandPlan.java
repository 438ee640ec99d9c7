package dev.sm.internal.cache.redis;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.storage.RespValue;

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
	 * @param keys its stored keys, at least one, all with the same hash tag
	 */
	record Part(List<byte[]> words, List<byte[]> keys) {

		static Part of(String name, byte[] key) {
			return new Part(List.of(CommandArguments.bytes(name), key), List.of(key));
		}

	}

}

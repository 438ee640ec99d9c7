package dev.sm.internal.handler;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/** Lets the test kit see what the methods of handlers throw, even where sm goes on. */
@FunctionalInterface
public interface HandlerFailures {

	HandlerFailures IGNORED = (method, shard, error) -> {
	};

	void threw(String method, @Nullable Shard shard, Throwable error);

}

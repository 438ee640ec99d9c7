package dev.sm.autoconfigure.properties;

import java.time.Duration;

import dev.sm.internal.operations.diagnostics.PropertyChecks;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Messages and timers.
 *
 * @param pollInterval How often an instance looks for due timers, and for messages that
 * it was not told of.
 * @param concurrency How many listeners of one inbox may run at a time on one instance.
 * By default 16, but as few as 8 without a transaction while the connection pool is busy.
 * @param maxTransactions How many transactional listeners of all inboxes may run at a
 * time on one instance. Each holds a connection. By default seven tenths of the
 * connection pool. Whatever the number, busy inboxes leave up to three connections of the
 * pool to other work.
 */
public record MessagesProperties(@DefaultValue("1s") Duration pollInterval, @Nullable Integer concurrency,
		@Nullable Integer maxTransactions) {

	public MessagesProperties {
		PropertyChecks.require(pollInterval.toMillis() >= 10, "sm.messages.poll-interval", pollInterval,
				"10ms or more");
		PropertyChecks.require(concurrency == null || concurrency > 0, "sm.messages.concurrency", concurrency,
				"1 or more");
		PropertyChecks.require(maxTransactions == null || maxTransactions > 0, "sm.messages.max-transactions",
				maxTransactions, "1 or more");
	}

}

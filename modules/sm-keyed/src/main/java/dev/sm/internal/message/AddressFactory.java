package dev.sm.internal.message;

import java.nio.charset.StandardCharsets;

import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.table.Address;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Checks the keys and the names of timers that one inbox is given, and turns them into
 * addresses. Thread-safe.
 */
final class AddressFactory {

	private final String inbox;

	private final OwnerNotifier notifier;

	AddressFactory(String inbox, OwnerNotifier notifier) {
		this.inbox = inbox;
		this.notifier = notifier;
	}

	Address ofKey(String key) {
		return address(key, null);
	}

	Address ofTimer(String key, String timer) {
		return address(key, requireText("timer's name", timer));
	}

	private Address address(String key, @Nullable String timer) {
		return new Address(this.inbox, key, RowHash.of(requireText("key", key)), this.notifier.shardOf(key), timer);
	}

	private String requireText(String what, String text) {
		Assert.isTrue(text != null && StandardCharsets.UTF_8.newEncoder().canEncode(text),
				() -> "A " + what + " of inbox '" + this.inbox + "' must be valid Unicode, and not null");
		return text;
	}

}

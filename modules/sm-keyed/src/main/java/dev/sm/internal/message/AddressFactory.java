package dev.sm.internal.message;

import dev.sm.internal.keyed.Limits;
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

	/** Like {@link #ofKey}, but rejects a key that is too long for a new row. */
	Address ofNewMessage(String key) {
		if (key != null) {
			Limits.requireShort(key, () -> subject("key"));
		}
		return ofKey(key);
	}

	Address ofTimer(String key, String timer) {
		return address(key, requireText("timer's name", timer));
	}

	private Address address(String key, @Nullable String timer) {
		return new Address(this.inbox, key, RowHash.of(requireText("key", key)), this.notifier.shardOf(key), timer);
	}

	private String requireText(String what, String text) {
		Assert.isTrue(text != null, () -> subject(what) + " must be valid Unicode, and not null");
		Limits.requireUnicode(text, () -> subject(what));
		return text;
	}

	/** Rejects a timer whose key or name is too long for a new row. */
	void requireShort(String key, String timer) {
		Limits.requireShort(key, () -> subject("key"));
		Limits.requireShort(timer, () -> subject("timer's name"));
	}

	private String subject(String what) {
		return "A " + what + " of inbox '" + this.inbox + "'";
	}

}

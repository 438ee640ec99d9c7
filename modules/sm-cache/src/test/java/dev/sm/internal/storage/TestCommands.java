package dev.sm.internal.storage;

import java.util.List;

import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;

public final class TestCommands {

	private TestCommands() {
	}

	/** Returns a command that writes one value, without TTL and fence. */
	public static NodeCommand.Put putOf(byte[] key, byte[] value) {
		return new NodeCommand.Put(List.of(new KeyValue(key, value)), null, null);
	}

}

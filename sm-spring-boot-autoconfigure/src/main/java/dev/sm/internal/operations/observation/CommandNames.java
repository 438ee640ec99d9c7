package dev.sm.internal.operations.observation;

import java.util.Map;

import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Names of the observed commands. Internal commands, such as probes and batches of
 * migrations, have no name, so that they do not hide the others.
 */
final class CommandNames {

	private static final Map<Class<?>, String> NAMES = Map.of(NodeCommand.Get.class, "get",
			NodeCommand.MultiGetWithTtl.class, "get", NodeCommand.GetWithTtl.class, "get", NodeCommand.Put.class, "set",
			NodeCommand.PutIfAbsent.class, "setIfAbsent", NodeCommand.Delete.class, "delete",
			NodeCommand.Increment.class, "increment", NodeCommand.Expire.class, "expire", NodeCommand.Replace.class,
			"replace", NodeCommand.RaiseFence.class, "raiseFence");

	private CommandNames() {
	}

	static @Nullable String of(NodeCommand<?> command) {
		if (command instanceof MigrationCommand.Step step) {
			return step.operations().isEmpty() ? null : of(step.operations().get(0).command());
		}
		if (command instanceof NodeCommand.Resp) {
			return "execute";
		}
		return (command instanceof NodeCommand.Scan) ? "scan" : NAMES.get(command.getClass());
	}

}

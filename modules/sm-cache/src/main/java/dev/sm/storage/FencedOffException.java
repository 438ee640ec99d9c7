package dev.sm.storage;

/**
 * Thrown when a node rejects a fenced command because it has seen a higher epoch: the
 * shard has a new owner. Nothing was changed.
 */
@SuppressWarnings("serial")
public class FencedOffException extends NodeException {

	public FencedOffException(String node, Fence fence) {
		super("node '" + node + "' rejected epoch " + fence.epoch() + " of '" + fence.scope()
				+ "': it has seen a higher one", null);
	}

}

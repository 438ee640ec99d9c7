package dev.sm.storage;

import java.util.Set;

/**
 * Factory for one type of node. Define a bean of this type to add URL schemes to the
 * built-in ones.
 * <p>
 * <b>Unstable:</b> any release may change this type, like all of {@code dev.sm.storage}.
 */
public interface NodeFactory {

	/**
	 * Returns the URL schemes of this type of node.
	 * @return the schemes, in lower case and without colon
	 */
	Set<String> schemes();

	/**
	 * Creates a node without connecting to it.
	 * @param config the address and connection settings
	 * @return the node
	 * @throws InvalidNodeException if the configuration is invalid
	 */
	NodeStorage create(NodeConfig config);

}

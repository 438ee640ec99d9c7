package dev.sm.internal.services.pushgateway;

import java.util.List;

/**
 * Client for the API of gateways. Calls block for a limited time, and failures are thrown
 * as {@link RuntimeException}s. Implementations are thread-safe.
 */
interface Gateways {

	boolean isHealthy(String node);

	List<GroupCopy> groups(String node);

	void push(String node, GroupKey key, String text);

	void delete(String node, GroupKey key);

}

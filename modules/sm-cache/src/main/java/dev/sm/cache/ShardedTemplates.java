package dev.sm.cache;

import java.util.Set;

/**
 * Finds the {@link ShardedTemplate} of each of the application's cache pools by name.
 * Thread-safe.
 */
public interface ShardedTemplates {

	/**
	 * Returns the names of the pools.
	 * @return the names
	 */
	Set<String> names();

	/**
	 * Returns the template of a pool.
	 * @param pool the name of the pool
	 * @return its template
	 * @throws IllegalArgumentException if the pool does not exist
	 */
	ShardedTemplate get(String pool);

}

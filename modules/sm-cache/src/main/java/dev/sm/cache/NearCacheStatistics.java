package dev.sm.cache;

/**
 * Statistics of a near cache, which keeps copies of a pool's values in this instance's
 * memory, since the start. Immutable.
 *
 * @param hits the number of reads that were answered from memory
 * @param misses the number of reads that went to the node
 * @param invalidations the number of keys that nodes have reported as changed
 * @param losses how often all values of a node were dropped, because such a report may
 * have been missed
 */
public record NearCacheStatistics(long hits, long misses, long invalidations, long losses) {

}

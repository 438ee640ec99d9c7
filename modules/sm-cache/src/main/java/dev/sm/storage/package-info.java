/**
 * What you implement to use another kind of server as a node of the cache. Applications
 * do not need this package otherwise. Begin with {@link dev.sm.storage.NodeFactory} and
 * {@link dev.sm.storage.NodeStorage}. {@link dev.sm.cache.ShardedTemplate} explains pools
 * and nodes, and {@link dev.sm.cache.PoolMigrations} migrations.
 * <p>
 * <b>Unstable:</b> any release may change this package, because it follows sm's protocol
 * for migrations. Run the test kit's contract tests against your node with each release.
 */
@NullMarked
package dev.sm.storage;

import org.jspecify.annotations.NullMarked;

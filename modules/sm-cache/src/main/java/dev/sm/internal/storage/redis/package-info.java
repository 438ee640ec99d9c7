/**
 * Nodes on Redis servers: {@code redis://}, {@code redis-sentinel://}, and both with TLS.
 * Begin with {@code RedisNode}, which gets its connection from {@code
 * RedisConnectionManager} and sends commands through {@code RedisCommands}. {@code
 * MigrationScripts} explains how keys move between servers.
 */
@NullMarked
package dev.sm.internal.storage.redis;

import org.jspecify.annotations.NullMarked;

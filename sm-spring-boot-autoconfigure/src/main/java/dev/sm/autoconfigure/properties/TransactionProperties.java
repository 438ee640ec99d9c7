package dev.sm.autoconfigure.properties;

import org.jspecify.annotations.Nullable;

/**
 * Fenced transactions in the application's own database.
 *
 * @param initializeSchema When to create the table sm_shard_epoch if it is missing: in
 * embedded databases only, always, or never. By default the value of
 * sm.coordination.jdbc.initialize-schema.
 */
public record TransactionProperties(CacheProperties.@Nullable InitializeSchema initializeSchema) {

}

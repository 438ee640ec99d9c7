package dev.sm.autoconfigure.properties;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Tables of sm in the application's database. Unless another coordination store is
 * configured, any of these properties selects the database as the store.
 *
 * @param initializeSchema When to create or upgrade the tables of coordination, fenced
 * transactions, keyed states, inboxes and database nodes: in embedded databases only,
 * always, or never. They are created after Flyway and Liquibase have run.
 * @param tablePrefix Prefix of the names of all of sm's tables, at most 40 letters,
 * digits and underscores. May begin with a schema and a dot.
 */
public record JdbcProperties(@DefaultValue("embedded") InitializeSchema initializeSchema,
		@DefaultValue("sm_") String tablePrefix) {

	/** Mode for the creation of missing tables. */
	public enum InitializeSchema {

		/** Create them in every database. */
		ALWAYS,

		/** Create them in embedded databases only. */
		EMBEDDED,

		/** Never create them. */
		NEVER;

		/**
		 * Converts this mode to the nullable flag that the stores expect.
		 * @return whether to create missing tables, or {@code null} for embedded
		 * databases only
		 */
		public @Nullable Boolean create() {
			return (this != EMBEDDED) ? Boolean.valueOf(this == ALWAYS) : null;
		}

	}

}

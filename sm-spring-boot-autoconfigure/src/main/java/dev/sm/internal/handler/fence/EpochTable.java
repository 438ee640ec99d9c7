package dev.sm.internal.handler.fence;

import java.util.Objects;

import javax.sql.DataSource;

import dev.sm.internal.ownership.document.PortableName;
import dev.sm.shard.Shard;
import dev.sm.transaction.FencedTransactions;
import org.jspecify.annotations.Nullable;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.DatabasePopulatorUtils;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.jdbc.support.MetaDataAccessException;

/**
 * Table with the highest epoch of each shard. All methods must run in a transaction,
 * which locks the shard's row until its end. So an epoch is raised either before or after
 * the commit of a former owner, and never in between.
 */
final class EpochTable {

	static final String NAME = "sm_shard_epoch";

	private static final String ROW = " where service = ? and shard = ?";

	private final JdbcTemplate jdbc;

	private final Database database;

	EpochTable(DataSource dataSource) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.database = Database.of(dataSource);
	}

	/**
	 * Checks that the table exists.
	 * @param create whether to create it if it is absent; {@code null}: only in an
	 * embedded database
	 * @throws IllegalStateException if it does not exist
	 */
	void prepare(@Nullable Boolean create) {
		if ((create != null) ? create : this.database.embedded()) {
			// two instances may create it at once, and the one that is later fails
			ResourceDatabasePopulator script = new ResourceDatabasePopulator(true, false, "UTF-8",
					new ClassPathResource(this.database.script(), FencedTransactions.class));
			DatabasePopulatorUtils.execute(script, Objects.requireNonNull(this.jdbc.getDataSource()));
		}
		try {
			this.jdbc.queryForList("select epoch from " + NAME + " where 1 = 0");
		}
		catch (BadSqlGrammarException ex) {
			throw new IllegalStateException("fenced transactions need the table '" + NAME
					+ "' in the application's database; set 'sm.transaction.initialize-schema' to 'always', or create"
					+ " it with dev/sm/transaction/" + this.database.script() + " of sm's jar", ex);
		}
	}

	/**
	 * Locks the row of a shard, and raises its epoch if that is lower.
	 * @return whether that was possible; if not, the shard has a later owner
	 */
	boolean claim(Shard shard) {
		return lock(shard) || raise(shard) || insert(shard);
	}

	private boolean lock(Shard shard) {
		String shareLock = this.database.shareLock();
		if (shareLock == null) {
			return this.jdbc.update("update " + NAME + " set epoch = epoch" + ROW + " and epoch = ?",
					PortableName.of(shard.service()), PortableName.of(shard.id()), shard.epoch()) == 1;
		}
		return !this.jdbc
			.queryForList("select epoch from " + NAME + ROW + " and epoch = ?" + shareLock, Long.class,
					PortableName.of(shard.service()), PortableName.of(shard.id()), shard.epoch())
			.isEmpty();
	}

	private boolean raise(Shard shard) {
		return this.jdbc.update("update " + NAME + " set epoch = ?" + ROW + " and epoch < ?", shard.epoch(),
				PortableName.of(shard.service()), PortableName.of(shard.id()), shard.epoch()) == 1;
	}

	private boolean insert(Shard shard) {
		boolean absent = this.jdbc
			.queryForList("select epoch from " + NAME + ROW, Long.class, PortableName.of(shard.service()),
					PortableName.of(shard.id()))
			.isEmpty();
		return absent && this.jdbc.update("insert into " + NAME + " (service, shard, epoch) values (?, ?, ?)",
				PortableName.of(shard.service()), PortableName.of(shard.id()), shard.epoch()) == 1;
	}

	/**
	 * Database product with its differences from others.
	 *
	 * @param embedded whether its data ends with this JVM
	 * @param shareLock locks a row against changes only, or {@code null} if there is no
	 * such lock
	 */
	private record Database(boolean embedded, String script, @Nullable String shareLock) {

		static Database of(DataSource dataSource) {
			try {
				return JdbcUtils.extractDatabaseMetaData(dataSource,
						(metaData) -> of(metaData.getDatabaseProductName(), metaData.getURL()));
			}
			catch (MetaDataAccessException ex) {
				throw new IllegalStateException(
						"the database for fenced transactions is not reachable: " + ex.getMessage(), ex);
			}
		}

		private static Database of(String product, String url) {
			return switch (product) {
				case "PostgreSQL" -> new Database(false, "schema.sql", " for share");
				case "MySQL", "MariaDB" -> new Database(false, "schema-mysql.sql", " lock in share mode");
				default ->
					new Database(url.matches("(?i)jdbc:(h2|hsqldb):(?!tcp:|ssl:|hsql|http).*"), "schema.sql", null);
			};
		}

	}

}

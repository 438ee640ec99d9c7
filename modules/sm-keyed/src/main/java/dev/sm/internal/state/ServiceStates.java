package dev.sm.internal.state;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.state.DeclaredState.Declaration;
import dev.sm.internal.state.DeclaredState.Kind;
import dev.sm.internal.state.rows.RowsDeclaration;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateTable;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/**
 * Declares states, rows and live objects for one service. This is the bean that the
 * application gets. Thread-safe.
 */
final class ServiceStates implements KeyedStates {

	/** What the name of a state must look like. */
	private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,100}");

	private final StateRuntime runtime;

	private final String service;

	private final StateRuntime.Resources resources;

	ServiceStates(StateRuntime runtime, String service, StateRuntime.Resources resources) {
		this.runtime = runtime;
		this.service = service;
		this.resources = resources;
	}

	@Override
	public KeyedStates forService(String service) {
		Set<String> services = this.runtime.services();
		Assert.isTrue(services.contains(service),
				() -> "A keyed state names the service '" + service + "', but this application takes part in "
						+ new TreeSet<>(services) + ". Use the name in the @ShardHandler of its shards");
		return new ServiceStates(this.runtime, service, this.resources);
	}

	@Override
	public <V> KeyedState<V> durable(String name, ParameterizedTypeReference<V> type, @Nullable Duration timeToLive) {
		return declare(name, Kind.DURABLE, type.getType(), timeToLive);
	}

	@Override
	public <V> KeyedState<V> writeBehind(String name, ParameterizedTypeReference<V> type,
			@Nullable Duration timeToLive) {
		return declare(name, Kind.WRITE_BEHIND, type.getType(), timeToLive);
	}

	@SuppressWarnings("unchecked") // the declarations, and so their types, are equal
	private <V> KeyedState<V> declare(String name, Kind kind, Type type, @Nullable Duration timeToLive) {
		checkName(name);
		Assert.isTrue(timeToLive == null || timeToLive.toMillis() > 0,
				() -> "The time to live of state '" + name + "' must be 1 ms or more (was " + timeToLive + ")");
		Declaration declaration = new Declaration(this.service, name, kind,
				(type instanceof Class<?> plain) ? ClassUtils.resolvePrimitiveIfNecessary(plain) : type, timeToLive);
		DeclaredState<?> state = this.runtime.register(declaration, table(), this.resources.mapper(),
				this.resources.clock());
		Assert.isTrue(state.declaration().equals(declaration), () -> "The keyed state '" + name + "' is declared as "
				+ state.declaration() + " and as " + declaration + ". Give one of them another name");
		return (KeyedState<V>) state;
	}

	/**
	 * Returns the table. Call it without the runtime's lock, because it may create beans,
	 * which could deadlock with a thread that declares a state.
	 */
	private StateTable table() {
		return this.resources.table().apply(this.service);
	}

	@Override
	public <T> KeyedObjects<T> live(String name, Function<String, T> factory, Duration idleTimeout) {
		checkName(name);
		Assert.isTrue(idleTimeout.compareTo(Duration.ofMillis(1)) >= 0, () -> "The idle timeout of the live objects '"
				+ name + "' must be 1 ms or more (was " + idleTimeout + ")");
		return this.runtime.liveObjects()
			.declare(this.service, name, this.runtime.accessCheck("A live object of", this.service), factory,
					idleTimeout);
	}

	private static void checkName(String name) {
		Assert.isTrue(NAME.matcher(name).matches(), () -> "The name of a keyed state must have 1 to 100 letters, "
				+ "digits, dots, hyphens or underscores (was '" + name + "')");
	}

	@Override
	public <V> KeyedRows<V> rows(String table, String keyColumn, Class<V> columns) {
		RowsDeclaration declaration = new RowsDeclaration(this.service, table.strip(), keyColumn.strip(), columns);
		if (!(table() instanceof JdbcStateTable database)) {
			throw new StartFailureException(
					"The rows of table '" + table + "' need a database, and the application has none.",
					"Add spring-boot-starter-jdbc and the driver of your database. In a test with @SmTest, add "
							+ "@SpringBootTest too.");
		}
		return this.runtime.rows()
			.declare(declaration, columns, this.runtime.rowResources(this.service, database, this.resources));
	}

	@Override
	public void erase(String key) {
		Shard shard = this.runtime.accessCheck("The method", this.service).requireShard("erase", key);
		Assert.state(
				RunningChange.current() == null && !TransactionSynchronizationManager.isCurrentTransactionReadOnly(),
				"A key cannot be erased inside a change or in a read-only transaction. Erase it outside");
		List<String> declared = this.runtime.names(this.service);
		// Live objects alone need no database, and the application may have none.
		if (declared.isEmpty() && BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.resources.beans(),
				DataSource.class).length == 0) {
			this.runtime.liveObjects().eraseAfter(shard, key, shard::requireHeld);
			return;
		}
		this.runtime.eraser(this.service, table())
			.erase(shard, key, declared, () -> this.resources.messages().apply(this.service, key));
	}

}

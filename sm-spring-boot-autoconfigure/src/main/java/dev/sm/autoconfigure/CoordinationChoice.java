package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Selected type of coordination store.
 *
 * @param type the type
 * @param explicit whether {@code sm.coordination.type} selects it
 * @param reason why it was selected
 */
record CoordinationChoice(CoordinationType type, boolean explicit, String reason) {

	private static final String TYPE = "sm.coordination.type";

	static CoordinationChoice of(ApplicationContext context) {
		return of(context.getEnvironment(), context);
	}

	/**
	 * Selects the type: the one in {@code sm.coordination.type}, else the one that is
	 * configured by properties or connection details, else the database if sm's tables
	 * there are configured, else the one with empty properties, else local.
	 * @throws StartFailureException if several are configured and none is selected
	 */
	static CoordinationChoice of(Environment environment, ListableBeanFactory beans) {
		Binder binder = SettingsBinder.get(environment);
		return binder.bind(TYPE, CoordinationType.class)
			.map((type) -> new CoordinationChoice(type, true, "'" + TYPE + "' is " + text(type)))
			.orElseGet(() -> ofConfigured(binder, beans));
	}

	private static CoordinationChoice ofConfigured(Binder binder, ListableBeanFactory beans) {
		List<CoordinationChoice> configured = among((type) -> configured(type, binder, beans));
		if (configured.isEmpty() && binder.bind("sm.jdbc", Bindable.mapOf(String.class, String.class)).isBound()) {
			return new CoordinationChoice(CoordinationType.JDBC, false, "'sm.jdbc' is configured");
		}
		if (configured.isEmpty()) {
			// with local, a forgotten variable would make each instance own all shards
			configured = among((type) -> values(type, binder).isEmpty() ? Optional.empty()
					: Optional.of("'sm.coordination." + text(type) + "' is configured with empty values"));
		}
		if (configured.size() > 1) {
			String first = text(configured.get(0).type());
			String second = text(configured.get(1).type());
			throw new StartFailureException(
					"Both " + first + " and " + second + " are configured (" + configured.get(0).reason() + ", "
							+ configured.get(1).reason() + "), and '" + TYPE + "' does not select one.",
					"Set '" + TYPE + "' to " + first + " or " + second + ".");
		}
		return configured.isEmpty() ? new CoordinationChoice(CoordinationType.LOCAL, false, "no other is configured")
				: configured.get(0);
	}

	private static List<CoordinationChoice> among(Function<CoordinationType, Optional<String>> reasons) {
		return Stream.of(CoordinationType.ETCD, CoordinationType.RAFT, CoordinationType.JDBC)
			.flatMap(
					(type) -> reasons.apply(type).map((reason) -> new CoordinationChoice(type, false, reason)).stream())
			.toList();
	}

	private static Collection<String> values(CoordinationType type, Binder binder) {
		return binder.bind("sm.coordination." + text(type), Bindable.mapOf(String.class, String.class))
			.orElseGet(Map::of)
			.values();
	}

	private static Optional<String> configured(CoordinationType type, Binder binder, ListableBeanFactory beans) {
		if (values(type, binder).stream().anyMatch(StringUtils::hasText)) {
			return Optional.of("'sm.coordination." + text(type) + "' is configured");
		}
		if (type == CoordinationType.ETCD) {
			return Stream
				.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, EtcdConnectionDetails.class, true,
						false))
				.filter((name) -> !name.equals("smEtcdConnectionDetails"))
				.findFirst()
				.map((name) -> "there are connection details, '" + name + "'");
		}
		return Optional.empty();
	}

	static StoreDescription describe(CoordinationStore store, ApplicationContext context) {
		if (store instanceof LocalCoordinationStore) {
			return new StoreDescription(text(CoordinationType.LOCAL), true);
		}
		CoordinationType type = of(context).type();
		// another store where local is selected is the application's own bean
		return new StoreDescription((type != CoordinationType.LOCAL) ? text(type) : store.getClass().getSimpleName(),
				false);
	}

	StartFailureException missingClient(@Nullable ClassLoader classLoader) {
		ClientLibrary library = switch (this.type) {
			case JDBC -> ClientLibrary.SPRING_JDBC;
			case REDIS -> ClientLibrary.REDIS;
			case ETCD -> ClientLibrary.ETCD;
			case RAFT -> ClientLibrary.RAFT;
			case CONSUL -> ClientLibrary.CONSUL;
			case LOCAL -> throw new IllegalStateException("local coordination needs no client library");
		};
		if (this.explicit) {
			return library.missing(TYPE, text(this.type), classLoader);
		}
		return library.missingFor("Coordination is " + text(this.type) + " (" + this.reason + ")",
				"set '" + TYPE + "' to another store", classLoader);
	}

	/**
	 * Returns the failure for a store that did not respond during startup.
	 * @param cause the failure of the last request
	 */
	StartFailureException notReached(Duration startTimeout, Throwable cause) {
		return new StartFailureException(
				"The coordination store (" + reason() + ") was not available within "
						+ PropertyChecks.text(startTimeout) + ". The last request: " + cause.getMessage(),
				"Check that the store is running and that the properties below 'sm.coordination' are correct, or set "
						+ "'sm.coordination.start-timeout' to a longer time.",
				cause);
	}

	StartFailureException rejected(StoreAccessException cause) {
		return new StartFailureException(
				"The coordination store (" + reason() + ") rejected this application: " + cause.getMessage(),
				"Correct the cause. Waiting does not help.", cause);
	}

	static String text(CoordinationType type) {
		return type.name().toLowerCase(Locale.ROOT);
	}

}

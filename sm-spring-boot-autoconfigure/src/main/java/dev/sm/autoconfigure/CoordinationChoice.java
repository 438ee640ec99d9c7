package dev.sm.autoconfigure;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.operations.diagnostics.MissingClientException;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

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
	 * configured by properties or connection details, else local.
	 * @throws InvalidPropertyException if several are configured and none is selected
	 */
	static CoordinationChoice of(Environment environment, ListableBeanFactory beans) {
		Binder binder = Binder.get(environment);
		return binder.bind(TYPE, CoordinationType.class)
			.map((type) -> new CoordinationChoice(type, true, "'" + TYPE + "' is " + text(type)))
			.orElseGet(() -> ofConfigured(binder, beans));
	}

	private static CoordinationChoice ofConfigured(Binder binder, ListableBeanFactory beans) {
		List<CoordinationChoice> configured = Stream
			.of(CoordinationType.ETCD, CoordinationType.RAFT, CoordinationType.JDBC)
			.flatMap((type) -> configured(type, binder, beans).stream())
			.toList();
		if (configured.size() > 1) {
			String first = text(configured.get(0).type());
			String second = text(configured.get(1).type());
			throw new InvalidPropertyException(TYPE,
					"Both " + first + " and " + second + " are configured (" + configured.get(0).reason() + ", "
							+ configured.get(1).reason() + "), and '" + TYPE + "' does not select one.",
					"Set '" + TYPE + "' to " + first + " or " + second + ".");
		}
		return configured.isEmpty() ? new CoordinationChoice(CoordinationType.LOCAL, false, "no other is configured")
				: configured.get(0);
	}

	private static Optional<CoordinationChoice> configured(CoordinationType type, Binder binder,
			ListableBeanFactory beans) {
		String key = "sm.coordination." + text(type);
		if (binder.bind(key, Bindable.mapOf(String.class, Object.class)).isBound()) {
			return Optional.of(new CoordinationChoice(type, false, "'" + key + "' is configured"));
		}
		if (type == CoordinationType.ETCD) {
			return Stream
				.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, EtcdConnectionDetails.class, true,
						false))
				.findFirst()
				.map((name) -> new CoordinationChoice(type, false, "there are connection details, '" + name + "'"));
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

	MissingClientException missingClient() {
		ClientLibrary library = switch (this.type) {
			case JDBC -> ClientLibrary.SPRING_JDBC;
			case REDIS -> ClientLibrary.REDIS;
			case ETCD -> ClientLibrary.ETCD;
			case RAFT -> ClientLibrary.RAFT;
			case CONSUL -> ClientLibrary.CONSUL;
			case LOCAL -> throw new IllegalStateException("local coordination needs no client library");
		};
		return library.missing(TYPE, text(this.type));
	}

	static String text(CoordinationType type) {
		return type.name().toLowerCase(Locale.ROOT);
	}

}

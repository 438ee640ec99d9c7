package dev.sm.autoconfigure;

import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;
import org.jspecify.annotations.Nullable;

/**
 * Node factory that replaces one whose client library is missing, and fails with the name
 * of the dependency.
 */
final class MissingClientNodeFactory implements NodeFactory {

	private static final Map<String, ClientLibrary> LIBRARIES = Map.of("redis", ClientLibrary.REDIS, "rediss",
			ClientLibrary.REDIS, "redis-sentinel", ClientLibrary.REDIS, "rediss-sentinel", ClientLibrary.REDIS, "jdbc",
			ClientLibrary.JDBC);

	private final Set<String> schemes;

	private final @Nullable ClassLoader classLoader;

	MissingClientNodeFactory(@Nullable ClassLoader classLoader) {
		this.classLoader = classLoader;
		this.schemes = LIBRARIES.entrySet()
			.stream()
			.filter((library) -> !library.getValue().isPresent(classLoader))
			.map(Map.Entry::getKey)
			.collect(Collectors.toUnmodifiableSet());
	}

	@Override
	public Set<String> schemes() {
		return this.schemes;
	}

	@Override
	public NodeStorage create(NodeConfig config) {
		String scheme = config.url().substring(0, config.url().indexOf(':')).toLowerCase(Locale.ROOT);
		throw Objects.requireNonNull(LIBRARIES.get(scheme))
			.missing(PoolSettingsMapper.PREFIX + "*.nodes." + config.id() + ".url", scheme + ":...", this.classLoader);
	}

}

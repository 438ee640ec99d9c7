package dev.sm.internal.operations.diagnostics;

import java.util.stream.Stream;

import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.job.JobMethods;
import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.start.SettingText;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a startup that would leave data behind, because a name is written with spaces
 * around it, which sm drops, and data is stored under the name with its spaces.
 *
 * @param prefix the prefix of all keys in the store
 * @param orphans {@code null} if the application has neither a state nor an inbox
 */
public record SpacedNames(BlockingStore store, String prefix, @Nullable Orphans orphans) {

	public void checkService(String key, String written) {
		// No store accepts a tab or a line break in a name, so nothing can have one.
		if (written.chars().anyMatch(Character::isISOControl)) {
			return;
		}
		if (Stream.of(written, JobMethods.singleJobsOf(written))
			.anyMatch((service) -> this.store.get(ServiceKeys.of(this.prefix, service).application()) != null)
				|| (this.orphans != null && this.orphans.stored().services().contains(PortableName.of(written)))) {
			throw leftBehind(key, written, "sm.service");
		}
	}

	public void checkKeyPrefix(String key, String pool, String written) {
		if (this.store.get(PoolNames.of(this.prefix, pool, written).placement()) != null) {
			throw leftBehind(key, written, key);
		}
	}

	private static StartFailureException leftBehind(String key, String written, String remedy) {
		return new StartFailureException(
				"sm drops the spaces around '" + key + "', but data is stored under '" + written + "'.",
				"To keep that data, set '" + remedy + "=" + SettingText.write(written)
						+ "', with the double quotes. To start without it, stop all instances and remove the spaces.");
	}

}

package dev.sm.internal.ownership.runtime;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.state.DocumentSnapshot;
import dev.sm.manager.ServiceDescription;
import dev.sm.shard.Assignment;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot of a service as one instance knows it, readable by any thread. Views of all
 * shards are computed on first access. Thread-safe.
 */
final class ServiceSnapshot {

	private final ServiceSettings settings;

	private final ServiceKeys keys;

	private final @Nullable DocumentSnapshot documents;

	private final boolean whole;

	private @Nullable Descriptions descriptions;

	private @Nullable Assignment assignment;

	private @Nullable ServiceDescription description;

	/**
	 * Creates a snapshot.
	 * @param documents the known documents, or {@code null} for none
	 * @param whole whether these are all documents, and not only those that this instance
	 * needs itself
	 */
	ServiceSnapshot(ServiceSettings settings, ServiceKeys keys, @Nullable DocumentSnapshot documents, boolean whole) {
		this.settings = settings;
		this.keys = keys;
		this.documents = documents;
		this.whole = whole;
	}

	static ServiceSnapshot nothing(String service) {
		return new ServiceSnapshot(ServiceSettings.of(service, 0), ServiceKeys.of("/sm", service), null, false);
	}

	/**
	 * Whether this is the whole service, and not only the data that this instance needs
	 * itself.
	 */
	boolean whole() {
		return this.whole;
	}

	/** The participant that computes the assignment, if the whole service is known. */
	Optional<String> controller() {
		return Optional.ofNullable((this.documents != null && this.whole) ? this.documents.controllerId() : null);
	}

	/** The number of fixed shards of all instances, if it is known. */
	OptionalInt fixedShards() {
		ShardCount count = (this.documents != null) ? this.documents.count() : null;
		return (count != null) ? OptionalInt.of(count.count()) : OptionalInt.empty();
	}

	/** Where the running owner of a shard offers its state, or {@code null}. */
	@Nullable String stateSource(String shard) {
		return (this.documents != null) ? this.documents.stateSource(shard) : null;
	}

	/** The last known assignment. */
	synchronized Assignment assignment() {
		Assignment made = this.assignment;
		if (made == null) {
			made = (this.documents != null) ? descriptions(this.documents).assignment() : new Assignment(0, Map.of());
			this.assignment = made;
		}
		return made;
	}

	/** The description of the service. */
	synchronized ServiceDescription description() {
		ServiceDescription made = this.description;
		if (made == null) {
			made = (this.documents != null) ? descriptions(this.documents).describe()
					: new ServiceDescription(this.settings.service(), 0, null, List.of(), List.of());
			this.description = made;
		}
		return made;
	}

	private Descriptions descriptions(DocumentSnapshot documents) {
		Descriptions made = this.descriptions;
		if (made == null) {
			made = new Descriptions(this.settings, this.keys, documents);
			this.descriptions = made;
		}
		return made;
	}

	/** Source of the current snapshot. Thread-safe. */
	interface Source {

		/** Returns the current snapshot without reading more from the store. */
		ServiceSnapshot published();

		/**
		 * Returns a snapshot of the whole service. The first call waits for it for a
		 * moment; from then on the instance follows the whole service.
		 */
		ServiceSnapshot whole();

		/**
		 * The shards that this instance has added or is adding, by id. They follow all
		 * changes.
		 */
		Map<String, Shard> owned();

	}

}

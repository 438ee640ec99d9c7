package dev.sm.internal.cache.migration;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.RecordContent;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import org.jspecify.annotations.Nullable;

/**
 * Creates, writes and checks the records that a pool keeps on its nodes. A record tells
 * the node which commands of a migration to accept. It can only be <em>raised</em>: a
 * node ignores an earlier record, so a former controller cannot set it back.
 * <p>
 * A record also contains its phase, and is written before any key depends on that phase.
 * So the latest record can restore a coordination store that has lost its data, and the
 * store can restore the record of a node.
 */
public final class NodeRecords {

	private final ConfiguredNodes nodes;

	private final String pool;

	private final Consumer<Phase> onNewerPhase;

	/**
	 * Creates the access to the records of a pool.
	 * @param onNewerPhase is called, on any thread, with the phase of a record that is
	 * ahead of the caller's phase
	 */
	NodeRecords(ConfiguredNodes nodes, Consumer<Phase> onNewerPhase) {
		this.nodes = nodes;
		this.pool = PoolNames.onNodes(nodes.settings());
		this.onNewerPhase = onNewerPhase;
	}

	/**
	 * Returns the record that a node must have in a phase. The steps PURGE, NEW and
	 * CANCEL have no record of their own.
	 */
	public static NodeRecord of(PoolSettings settings, String node, Phase phase) {
		long id = phase.migrationId();
		return switch (phase.step()) {
			case STABLE -> of(settings, node, phase.swept(), Stage.PREP, phase.to());
			case AWARE -> of(settings, node, phase, Stage.PREP, phase.from());
			case SETTLE -> of(settings, node, phase, Stage.SETTLE, phase.from());
			case RUN -> of(settings, node, phase, Stage.RUN, phase.from());
			// Nodes do not record the step NEW. After a restore from this record,
			// instances may already use the new nodes, so an abort must be refused.
			// Setting 'copying' to false has that effect.
			case CLOSED -> of(settings, node,
					new Phase(id, MigrationPhase.CLOSED, phase.mode(), phase.from(), phase.to(), false,
							phase.automatic(), phase.aborting(), phase.sweep(), phase.startedAtEpochMillis()),
					Stage.CLOSED, phase.to());
			case PURGE, NEW, CANCEL -> throw new IllegalArgumentException(phase.step() + " has no record");
		};
	}

	private static NodeRecord of(PoolSettings settings, String node, Phase phase, Stage stage, Layout layout) {
		return new NodeRecord(phase.migrationId(), stage, new RecordContent(fingerprint(settings, node, layout),
				settings.placement().keyPrefix(), PhaseDocument.format(phase))
			.format());
	}

	/**
	 * Returns the node's id with a digest of everything that decides which keys it holds.
	 */
	private static String fingerprint(PoolSettings settings, String node, Layout layout) {
		StringBuilder text = new StringBuilder(
				PlacementDocument.format(layout.apply(settings), Phase.nodesWithKeys(layout.weights())));
		layout.weights().forEach((id, weight) -> {
			if (weight > 0) {
				text.append(id).append('=').append(weight).append('\n');
			}
		});
		return PoolNames.encode(node) + ":" + PoolNames.digest(text + "@" + node);
	}

	/** Returns the phase of a record, or {@code null} if it has none that is valid. */
	static @Nullable Phase phase(NodeRecord record) {
		try {
			return PhaseDocument.parse(RecordContent.of(record).phase());
		}
		catch (IllegalArgumentException ex) {
			return null;
		}
	}

	/** Raises the records of nodes; fails if one does not respond or is ahead. */
	CompletableFuture<Void> raise(Collection<PoolNode> nodes, Phase phase) {
		return Futures.each(nodes, (node) -> raise(node, phase));
	}

	/** Raises the record of a node and returns it; fails if it is ahead. */
	CompletableFuture<NodeRecord> raise(PoolNode node, Phase phase) {
		return node.send(new MigrationCommand.RaiseRecord(this.pool, of(this.nodes.settings(), node.id(), phase)), null)
			.thenApply((found) -> failIfAhead(node, found, phase));
	}

	/**
	 * Reads each node's migration record. Fails if a node does not respond, or has
	 * recorded a later phase than the given one.
	 */
	CompletableFuture<Void> verify(Collection<PoolNode> nodes, Phase phase) {
		return Futures.each(nodes, (node) -> node.send(new MigrationCommand.ReadRecord(this.pool), null)
			.thenApply((found) -> found.map((record) -> failIfAhead(node, record, phase))));
	}

	private NodeRecord failIfAhead(PoolNode node, NodeRecord found, Phase phase) {
		Phase recorded = phase(found);
		if (recorded != null && phase.isBehind(recorded)) {
			this.onNewerPhase.accept(recorded);
			throw new IllegalStateException("node '" + node.id() + "' is already at " + recorded.step()
					+ " of migration " + recorded.migrationId());
		}
		return found;
	}

}

package dev.sm.internal.cache.topology;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand.Discard;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Mark;
import dev.sm.storage.MigrationCommand.Marking;
import dev.sm.storage.MigrationCommand.Operation;
import dev.sm.storage.MigrationCommand.Peek;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.MigrationCommand.Stage;
import dev.sm.storage.MigrationCommand.Staging;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.MigrationCommand.Unmark;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.SourceKeyState;
import dev.sm.storage.StepResult;

/**
 * The steps that move keys from one node to another without blocking readers or writers.
 * Several instances may even move the same key concurrently.
 * <p>
 * A move has five steps. <em>Peek</em> reads the value on the old node. <em>Stage</em>
 * stores an invisible copy on the new node, under a unique token. <em>Mark</em> replaces
 * the value on the old node with a mark that contains the token, unless the value has
 * changed. <em>Promote</em> makes the copy visible, and <em>unmark</em> removes the mark.
 * <p>
 * Guarantee C2: writing the mark is the commit point of a move. Until then, the copy is
 * invisible, so a copy that arrives late cannot restore a deleted key. Afterwards, any
 * request or mover that finds the mark promotes the copy, so a crash loses no data.
 *
 * @param guard the migration that the nodes must be in
 * @param source the old node of the keys
 * @param target their new node
 */
public record Transfer(Guard guard, PoolNode source, PoolNode target) {

	/**
	 * Moves the leading keys whose values have at most the given size together.
	 * @param tokens supplies names for copies that were never used before
	 */
	CompletableFuture<Batch> move(List<byte[]> keys, long maxBytes, Supplier<String> tokens) {
		return this.source.send(new Peek(this.guard, keys, maxBytes), null).thenCompose((peeked) -> {
			this.source.bulkhead().onResponseAsOldNode();
			return move(keys, peeked, tokens);
		});
	}

	private CompletableFuture<Batch> move(List<byte[]> keys, List<SourceKeyState> peeked, Supplier<String> tokens) {
		List<KeyMove> marked = new ArrayList<>();
		List<Marking> markings = new ArrayList<>();
		for (int i = 0; i < peeked.size(); i++) {
			KeyCopy copy = peeked.get(i).copy();
			String token = peeked.get(i).token();
			if (copy != null) {
				markings.add(new Marking(keys.get(i), copy, tokens.get()));
			}
			else if (token != null) {
				// The key is already marked, so only the steps "promote" and "unmark"
				// remain.
				marked.add(new KeyMove(keys.get(i), token));
			}
		}
		List<byte[]> skipped = keys.subList(peeked.size(), keys.size());
		return stageAndMark(markings).thenCompose((responses) -> {
			List<Marking> outdated = new ArrayList<>();
			for (int i = 0; i < responses.size(); i++) {
				Marking marking = markings.get(i);
				if (responses.get(i)) {
					marked.add(new KeyMove(marking.key(), marking.token()));
				}
				else {
					outdated.add(marking);
				}
			}
			discardCopies(outdated);
			Batch batch = new Batch(marked.size(), outdated.stream().map(Marking::key).toList(), skipped);
			return complete(marked, false).thenApply((done) -> batch);
		});
	}

	/**
	 * Stages the copies on the new node, and then marks their keys on the old node.
	 * Returns, for each key, whether it was marked.
	 */
	private CompletableFuture<List<Boolean>> stageAndMark(List<Marking> markings) {
		if (markings.isEmpty()) {
			return CompletableFuture.completedFuture(List.of());
		}
		List<Staging> copies = markings.stream().map((each) -> new Staging(each.token(), each.seen())).toList();
		return this.target.send(new Stage(this.guard, copies), null).whenComplete((staged, failure) -> {
			if (failure != null) {
				discardCopies(markings);
			}
		}).thenCompose((staged) -> this.source.send(new Mark(this.guard, markings), null));
	}

	/**
	 * Removes copies that no mark will ever name. If that fails, the end of the migration
	 * removes them.
	 * <p>
	 * Guarantee C2: this must not follow a mark that has got no response. The node may
	 * have executed it, and then the copy is the only value.
	 */
	private void discardCopies(List<Marking> unused) {
		if (!unused.isEmpty()) {
			this.target.send(new Discard(this.guard, List.of(), unused.stream().map(Marking::token).toList()), null);
		}
	}

	/**
	 * Promotes the copies of marked keys and then removes the marks.
	 * @param settling whether the nodes must be in the stage SETTLE
	 */
	public CompletableFuture<Boolean> complete(List<KeyMove> marked, boolean settling) {
		if (marked.isEmpty()) {
			return CompletableFuture.completedFuture(true);
		}
		return this.target.send(new Promote(this.guard, settling, marked), null)
			.thenCompose((promoted) -> this.source.send(new Unmark(this.guard, settling, marked), null));
	}

	/**
	 * After an abort, completes the moves in the opposite direction that these keys were
	 * in the middle of. No such move can begin any more, because the node that answers is
	 * in the reversed migration.
	 * <p>
	 * Guarantee C3: the keys can then be used at once. They need not wait until the
	 * controller has scanned all nodes for marks, which takes long on large ones.
	 * @return a transfer whose commands the nodes accept for these keys
	 */
	CompletableFuture<Transfer> settle(List<byte[]> keys) {
		Guard settled = new Guard(this.guard.pool(), this.guard.migrationId(), true);
		return new Transfer(settled, this.target, this.source).completeMarked(keys)
			.thenApply((left) -> new Transfer(settled, this.source, this.target));
	}

	/**
	 * Completes the unfinished moves of these keys, in any stage in which keys are
	 * served.
	 * @return whether the old node serves none of the keys any more
	 */
	CompletableFuture<Boolean> completeMarked(List<byte[]> keys) {
		List<Operation> reads = keys.stream().map((key) -> new Operation(NodeCommand.Get.of(key), null)).toList();
		return this.source.send(new Step(this.guard, Place.SOURCE, reads), null).thenCompose((responses) -> {
			List<KeyMove> marked = new ArrayList<>();
			for (int i = 0; i < keys.size(); i++) {
				String token = responses.get(i).token();
				if (token != null) {
					marked.add(new KeyMove(keys.get(i), token));
				}
			}
			return complete(marked, false).thenApply(
					(done) -> responses.stream().allMatch((response) -> response.kind() == StepResult.Kind.REDIRECT));
		});
	}

	/** Describes, for operators, why keys cannot move. */
	public String problem(String reason) {
		return "keys cannot move from node '" + this.source.id() + "' to node '" + this.target.id() + "': " + reason;
	}

	/**
	 * What became of the keys of one move.
	 *
	 * @param moved the number of keys that have moved
	 * @param changed the keys that were written during the move, and are still on the old
	 * node
	 * @param skipped the trailing keys that were not even read
	 */
	record Batch(int moved, List<byte[]> changed, List<byte[]> skipped) {

	}

}

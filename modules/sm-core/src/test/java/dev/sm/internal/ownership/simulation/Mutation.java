package dev.sm.internal.ownership.simulation;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Change of main code that removes one rule of ownership, for tests that run with
 * {@link MutatedCode}. If you change the code that one of them quotes, these tests fail
 * until you quote it anew.
 */
public enum Mutation {

	/** A participant obeys a document that is meant for an earlier session. */
	ANY_SESSION_ADDRESSED(replace("ownership.participant.ParticipantStateMachine",
			"document.value().sessionId().equals(this.session.id())", "true")),

	SHARD_OUTLIVES_SESSION(
			replace("ownership.participant.ParticipantStateMachine", "endsWithSession ? this.session : null", "null")),

	REGISTRATION_OVERWRITTEN(
			replace("ownership.participant.Registrar", "!present.value().sessionId().equals(session.id())", "false"),
			skip("ownership.participant.Registrar",
					"transaction.ifUnchanged(key, (present != null) ? present.revision() : 0);")),

	/** A shard whose drop hangs is handed over, and stays held. */
	HUNG_DROP_HELD(replace("ownership.participant.LocalShard",
			"release(); this.out.warn(\"shard '\" + this.id + \"' is released, although its handler has not returned\");",
			"")),

	/** A shard counts as dropped while its handler drops it. */
	DROPPING_NOT_REPORTED(replace("ownership.participant.LocalShard",
			"new StatusDocument.Held(stage(current), current.epoch(), this.load.load(), this.busy, this.waitsFor)",
			"!shouldKeep(current) ? null : new StatusDocument.Held(stage(current), current.epoch(), this.load.load(), this.busy, this.waitsFor)")),

	HANDED_OVER_BEFORE_DROP(
			replace("ownership.participant.StatusWrite", "!this.status.held().containsKey(shard)", "true")),

	/** An owner hands a shard over although the order to do so has changed. */
	ORDER_NOT_COMPARED(skip("ownership.participant.StatusWrite",
			"transaction.ifUnchanged(keys.assignment(this.participant), own().revision());")),

	/** A status from before the order to drop is taken for the drop. */
	ANY_STATUS_BELIEVED(replace("ownership.controller.RebalanceExecutor",
			"status.value().docRevision() >= document.revision()", "true")),

	GIVEN_BEFORE_DROP(replace("ownership.controller.RebalanceExecutor",
			"status != null && !status.held().containsKey(shard)", "ordered")),

	TAKEN_BEFORE_PREPARED(replace("ownership.controller.RebalanceExecutor",
			"this.preparations.tryProceed(shard, target, nowNanos)", "true")),

	/** No fault: the few shards of a simulation move as thousands do. */
	ANY_NUMBER_IS_MANY(replace("ownership.controller.RebalanceExecutor",
			"this.targets.size() > MAX_SHARDS_WITH_EMPTY_PREPARE", "true")),

	BUDGET_IGNORED(replace("ownership.controller.MoveBudget", "this.left > 0", "true")),

	/** The entry of a shard goes when it is taken, and not when it was dropped. */
	ENTRY_DELETED(replace("ownership.controller.AssignmentTransaction",
			"draft(participant).put(shard, new Item(Mark.DROP, owned.epoch()));", "draft(participant).remove(shard);")),

	/** The epoch of a next owner is the one that was assigned last. */
	EPOCH_USED_TWICE(replace("ownership.controller.AssignmentTransaction", "this.epoch + 1", "this.epoch")),

	/** An order names a next owner that no longer prepares the shard. */
	NEXT_OWNER_NOT_COMPARED(skip("ownership.controller.AssignmentTransaction",
			"transaction.ifUnchanged(this.state.keys().assignment(participant), draft.revision());")),

	COUNTER_NOT_COMPARED(skip("ownership.controller.AssignmentTransaction",
			"transaction.ifUnchanged(keys.epoch(), this.state.epochRevision());")),

	DOCUMENTS_NOT_COMPARED(
			skip("ownership.controller.AssignmentTransaction",
					"transaction.ifUnchanged(keys.assignment(participant), draft.revision());"),
			skip("ownership.participant.StatusWrite",
					"transaction.ifUnchanged(keys.assignment(nextOwner), draft.revision());")),

	REGISTRATIONS_NOT_COMPARED(skip("ownership.controller.AssignmentTransaction",
			"transaction.ifUnchanged(keys.participant(participant), this.state.registrationRevision(participant));"),
			skip("ownership.participant.StatusWrite",
					"transaction.ifUnchanged(keys.participant(nextOwner), this.state.registrationRevision(nextOwner));")),

	TERM_NOT_COMPARED(replace("ownership.controller.ControllerStateMachine", "this.election.compare(transaction)",
			"transaction")),

	NO_READ_AFTER_ELECTION(replace("ownership.controller.ControllerStateMachine",
			"this.readInTerm = false; this.cache.refresh();", "this.readInTerm = true;")),

	/** Epochs follow those in the documents that exist, and not the counter. */
	EPOCH_FROM_DOCUMENTS(replace("ownership.controller.ControllerStateMachine", "this.state.highestEpoch()",
			"this.state.assignments().values().stream().flatMap((each) -> each.value().entries().values().stream())"
					+ ".mapToLong((item) -> item.epoch()).max().orElse(0)")),

	/** A store that has lost its data is used immediately. */
	LOSS_NOT_NOTICED(replace("ownership.controller.StoreLossGuard", "!isLost()", "true")),

	/** What a watch has missed is not read. */
	GAP_IGNORED(skip("ownership.view.ServiceCache",
			"watchedBy(watchId).ifPresent((part) -> part.gap(out, reason, nowNanos));")),

	ANY_CHUNK_BELIEVED(replace("ownership.view.ChunkedDocument", "chunk.hash().equals(hash)", "true")),

	/** A status of which only a part is written says that it is complete. */
	PART_TAKEN_FOR_WHOLE(replace("ownership.view.StatusText", "this.complete ? this.status.docRevision() : 0",
			"this.status.docRevision()")),

	NO_MARGIN(replace("coordination.session.SessionStateMachine", "(1 - MARGIN)", "1.02"));

	private static final Set<Mutation> active = EnumSet.noneOf(Mutation.class);

	private final List<Edit> edits;

	Mutation(Edit... edits) {
		this.edits = List.of(edits);
	}

	/** Switches these mutations on, and all others off. */
	public static void activate(Mutation... mutations) {
		assertThat(Mutation.class.getClassLoader().getClass().getName())
			.as("the test needs @ExtendWith(MutatedCode.class)")
			.startsWith(MutatedCode.class.getName());
		active.clear();
		active.addAll(List.of(mutations));
	}

	/** The switch that mutated code asks. */
	public boolean isActive() {
		return active.contains(this);
	}

	List<Edit> edits() {
		return this.edits;
	}

	private static Edit replace(String type, String original, String mutated) {
		return new Edit(type, original, mutated);
	}

	private static Edit skip(String type, String statement) {
		return new Edit(type, statement, "");
	}

	/**
	 * Replacement in one source file.
	 *
	 * @param type its class, below {@code dev.sm.internal}
	 * @param original an expression, or whole statements, that the file has exactly once;
	 * white space does not count
	 */
	record Edit(String type, String original, String mutated) {

		String apply(Mutation mutation, String source) {
			Matcher found = Pattern
				.compile(Arrays.stream(this.original.replace(" ", "").split(""))
					.map(Pattern::quote)
					.collect(Collectors.joining("\\s*")))
				.matcher(source);
			assertThat(found.results().count()).as("how often %s has the code of %s", this.type, mutation).isOne();
			String form = this.original.endsWith(";") ? "if (%s.isActive()) { %s } else { $0 }"
					: "(%s.isActive() ? (%s) : ($0))";
			return found.replaceFirst(
					form.formatted(Mutation.class.getName() + "." + mutation, Matcher.quoteReplacement(this.mutated)));
		}

	}

}

package dev.sm.internal.operations.console;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import dev.sm.internal.operations.console.MigrationFlows.MigrationFlow;
import dev.sm.internal.operations.console.Samples.Sample;
import dev.sm.internal.operations.event.TimelineEntry;

/**
 * Complete content of the page at one time. Immutable.
 *
 * @param flows the migrations as flows between nodes
 * @param samples the metrics of the last minutes, the oldest first
 */
record Frame(ConsoleView view, List<MigrationFlow> flows, List<Sample> samples) {

	static final Frame NOTHING = new Frame(ConsoleView.NOTHING, List.of(), List.of());

	/** Returns the messages for a browser that has received an earlier frame. */
	List<Message> after(Frame seen) {
		List<Message> messages = new ArrayList<>();
		if (seen.equals(NOTHING) || !this.view.session().equals(seen.view.session())) {
			messages.add(new Message("session", this.view.session()));
		}
		messages.addAll(Changes.between(seen.view, this.view));
		if (!this.flows.equals(seen.flows)) {
			messages.add(new Message("migrations", this.flows));
		}
		if (!this.view.nodes().equals(seen.view.nodes())) {
			messages.add(new Message("nodes", this.view.nodes()));
		}
		if (!this.samples.equals(seen.samples)) {
			messages.add(new Message("samples", this.samples));
		}
		Set<TimelineEntry> known = new HashSet<>(seen.view.timeline());
		List<TimelineEntry> fresh = this.view.timeline().stream().filter((entry) -> !known.contains(entry)).toList();
		if (!fresh.isEmpty()) {
			messages.add(new Message("timeline", fresh));
		}
		return messages;
	}

}

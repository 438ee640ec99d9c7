package dev.sm.internal.ownership.document;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.coordination.Keys;

/**
 * Keys of a service's documents in the coordination store.
 */
public record ServiceKeys(String root) {

	public static ServiceKeys of(String prefix, String service) {
		return new ServiceKeys(Keys.child(prefix, service));
	}

	/**
	 * The keys and prefixes that a participant needs if it neither routes nor computes
	 * the assignment: its own documents, those of its shards' next owners, the
	 * controller, the number of fixed shards, the specs, and requests to resume shards.
	 */
	public Set<String> of(String participantId, Set<String> nextOwners) {
		Set<String> needed = new TreeSet<>(List.of(participant(participantId), status(participantId),
				assignment(participantId), controller(), count(), specs(), resumes()));
		for (String nextOwner : nextOwners) {
			needed.add(participant(nextOwner));
			needed.add(assignment(nextOwner));
		}
		return needed;
	}

	public String participants() {
		return this.root + "/participants";
	}

	public String participant(String id) {
		return Keys.child(participants(), id);
	}

	public String status(String id) {
		return Keys.child(this.root + "/status", id);
	}

	public String controller() {
		return this.root + "/controller";
	}

	public String assignment(String id) {
		return Keys.child(this.root + "/assignments", id);
	}

	/** The key of a chunk of a document. */
	public static String chunk(String head, String name) {
		return Keys.child(head, name);
	}

	public String count() {
		return this.root + "/count";
	}

	public String epoch() {
		return this.root + "/epoch";
	}

	public String specs() {
		return this.root + "/specs";
	}

	public String spec(String shardId) {
		return Keys.child(specs(), shardId);
	}

	public String drain(String participantId) {
		return Keys.child(this.root + "/drains", participantId);
	}

	String resumes() {
		return this.root + "/resumes";
	}

	public String resume(String shardId) {
		return Keys.child(resumes(), shardId);
	}

	public String move(String shardId) {
		return Keys.child(this.root + "/moves", shardId);
	}

	public String state(String shardId) {
		return Keys.child(this.root + "/states", shardId);
	}

	public String run(String shardId, String task) {
		return Keys.child(Keys.child(this.root + "/runs", shardId), task);
	}

	public String report() {
		return this.root + "/report";
	}

	/**
	 * Splits a key into kind and name.
	 * @return the first segment below the root, and the rest or {@code ""}
	 */
	public Path path(String key) {
		String rest = (key.length() > this.root.length()) ? key.substring(this.root.length() + 1) : "";
		int slash = rest.indexOf('/');
		return (slash < 0) ? new Path(rest, "") : new Path(rest.substring(0, slash), rest.substring(slash + 1));
	}

	/** Key below the root, split into its kind and the rest. */
	public record Path(String kind, String name) {

	}

}

package dev.sm.internal.operations.diagnostics;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The names that the releases of an application have declared, as one starting instance
 * sees them. An instance is compared only with instances of the same <em>role</em>,
 * because other profiles may declare other names.
 *
 * @param recorded the releases that have started, the latest first
 * @param own the release that is starting
 */
record Releases(List<Release> recorded, Release own) {

	/** The oldest releases are forgotten beyond this size, which every store accepts. */
	static final int MAX_CHARACTERS = 64 * 1024;

	static Releases parse(String document, String role, Set<String> names) {
		return new Releases(Stream.of(document.split("\n\n"))
			.filter((text) -> !text.isEmpty())
			.map((text) -> new Release(text.lines().findFirst().orElseThrow(),
					text.lines().skip(1).collect(Collectors.toSet())))
			.toList(), new Release(role, names));
	}

	/** Whether these names have started before, as in a restart or a rollback. */
	boolean isKnown() {
		return this.recorded.contains(this.own);
	}

	/**
	 * Returns the release that this one replaces: the latest of those that have the most
	 * names in common with it. Properties, too, can make instances declare other names.
	 */
	Optional<Release> former() {
		return ofSameRole().min(Comparator
			.comparingLong((release) -> -release.names().stream().filter(this.own.names()::contains).count()));
	}

	/**
	 * Returns the names that no release has had before this one.
	 * @param inUse the names that have data, or that running instances declare
	 */
	Set<String> added(Set<String> inUse) {
		Set<String> added = new TreeSet<>(this.own.names());
		added.removeAll(inUse);
		ofSameRole().forEach((release) -> added.removeAll(release.names()));
		return added;
	}

	/**
	 * Returns the names of the former release that this one lacks.
	 * @param inUse stands in for a former release that has not recorded its names
	 */
	Set<String> removed(Set<String> inUse) {
		Set<String> removed = new TreeSet<>(inUse);
		this.recorded.forEach((release) -> removed.removeAll(release.names()));
		return former().map(Release::names)
			.orElse(removed)
			.stream()
			.filter((name) -> !this.own.names().contains(name))
			.collect(Collectors.toCollection(TreeSet::new));
	}

	/** Returns the document in which this release is the latest. */
	String document() {
		StringBuilder document = new StringBuilder(this.own.text());
		this.recorded.stream()
			.filter((release) -> !release.equals(this.own))
			.map((release) -> "\n\n" + release.text())
			.takeWhile((text) -> document.length() + text.length() <= MAX_CHARACTERS)
			.forEach(document::append);
		return document.toString();
	}

	private Stream<Release> ofSameRole() {
		return this.recorded.stream().filter((release) -> release.role().equals(this.own.role()));
	}

	record Release(String role, Set<String> names) {

		String text() {
			return this.role + "\n" + String.join("\n", new TreeSet<>(this.names));
		}

	}

}

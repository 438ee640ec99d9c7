package dev.sm.internal.operations.diagnostics;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.fence.StoredNames;
import dev.sm.internal.job.JobMethod;
import dev.sm.internal.job.JobMethods;
import dev.sm.internal.job.machine.StoredJob;
import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.start.SettingText;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

/**
 * Guarantee S10: rejects the first startup of a release that would leave data behind
 * under a former name of the application, a state, an inbox or a job. The names of each
 * release are recorded beside that data: those of states and inboxes in the database, and
 * those of jobs in the coordination store. Recorded names always start again, so a
 * rollback is not rejected.
 *
 * @param service the application's own service
 * @param participates whether this instance may own shards
 * @param profiles the active profiles
 * @param distinct whether the application has said that it is not another one renamed
 * @param removed the names of the states, inboxes and jobs that are removed on purpose
 */
public record Renames(ShardingRuntime runtime, BlockingStore store, String service, boolean participates,
		Set<String> profiles, boolean distinct, Set<String> removed) {

	/**
	 * Checks this release, and records its names. Call it before any shard is acquired.
	 * @param orphans {@code null} if the application has neither a state nor an inbox
	 * @throws StartFailureException if something was renamed
	 */
	public void check(@Nullable Orphans orphans, List<JobMethod> jobs) {
		// Record only after both checks, so that a rejected release stays unknown.
		List<Runnable> records = new ArrayList<>();
		if (orphans != null && !orphans.ownNames().isEmpty()) {
			records.add(checkStatesAndInboxes(orphans, orphans.stored()));
		}
		if (this.participates && !jobs.isEmpty()) {
			records.add(checkJobs(jobs));
		}
		records.forEach(Runnable::run);
	}

	private Runnable checkStatesAndInboxes(Orphans orphans, StoredNames stored) {
		String document = stored.readReleases(this.service);
		if (document == null) {
			return () -> {
			};
		}
		Releases releases = Releases.parse(document, role(), orphans.ownNames());
		if (document.isEmpty() && !this.distinct) {
			requireNoFormerApplication(stored, releases.own().names());
		}
		// An instance without shards may declare any part of the names.
		if (!releases.isKnown() && (this.participates || releases.former().isPresent())) {
			requireNoFormerName(releases, stored, Orphans.names(this.store.list(orphans.prefix())));
		}
		return () -> stored.writeReleases(this.service, releases.document());
	}

	private void requireNoFormerName(Releases releases, StoredNames stored, Set<String> running) {
		Set<String> inUse = new HashSet<>(running);
		this.runtime.services().forEach((each) -> stored.list(each).stream().map(Orphans::line).forEach(inUse::add));
		for (String line : releases.removed(inUse)) {
			String[] fields = line.split(" ", 3);
			String kind = fields[0];
			String name = fields[1];
			List<String> added = releases.added(inUse)
				.stream()
				.filter((each) -> each.startsWith(kind + " "))
				.map((each) -> each.split(" ", 3)[1])
				.toList();
			boolean hasRows = stored.names(fields[2]).contains(kind + " " + name);
			// Running instances can still add rows. Values may be given up without a
			// word, but messages may not, because their senders count on a delivery.
			boolean leftBehind = !added.isEmpty() ? hasRows || running.contains(line)
					: hasRows && kind.equals("inbox") && this.participates && releases.former().isPresent();
			if (leftBehind && !this.removed.contains(name)) {
				throw new StartFailureException("The " + kind + " '" + name + "' of service '" + plain(fields[2]) + "' "
						+ (hasRows ? "has rows in the database" : "is in use on running instances")
						+ ", but this release "
						+ (added.isEmpty() ? "no longer declares it" : "declares " + added + " instead")
						+ ". Nothing would read its " + (kind.equals("inbox") ? "messages and timers." : "values."),
						"Keep declaring the " + kind + " under that name and service. " + onPurpose(name));
			}
		}
	}

	private void requireNoFormerApplication(StoredNames stored, Set<String> own) {
		List<String> others = new ArrayList<>(stored.services());
		String ownService = PortableName.of(this.service);
		if (others.contains(ownService)) {
			return;
		}
		this.runtime.services().forEach((each) -> others.remove(PortableName.of(each)));
		for (String other : others) {
			if (hasMostOf(own, stored.names(other).stream().map((name) -> name + " " + ownService).toList())) {
				// the tables show a space at the end of a name as an underscore
				String spaced = this.service + " ";
				throw renamedApplication(other.equals(PortableName.of(spaced)) ? spaced : plain(other),
						"the database has its states or inboxes");
			}
		}
	}

	private Runnable checkJobs(List<JobMethod> jobs) {
		ServiceKeys keys = ServiceKeys.of(this.runtime.prefix(), this.service);
		String key = Keys.child(jobNames(), this.service);
		// One read, or a document that another instance of this application has just
		// written would be taken for that of a former application.
		List<Entry> documents = this.store.list(jobNames()).entries();
		Entry entry = documents.stream().filter((each) -> each.key().equals(key)).findFirst().orElse(null);
		Set<String> own = jobs.stream().map(JobMethod::id).collect(Collectors.toSet());
		Releases releases = Releases.parse((entry != null) ? entry.value() : "", role(), own);
		if (!releases.isKnown()) {
			Set<String> services = new HashSet<>(this.runtime.services());
			services.add(JobMethods.singleJobsOf(this.service));
			Map<String, StoredJob> stored = StoredJob.read(services.stream()
				.flatMap((each) -> this.store.list(Keys.child(this.runtime.prefix(), each + ".progress"))
					.entries()
					.stream())
				.toList(), Instant.now());
			if (entry == null && stored.isEmpty() && !this.distinct && this.store.get(keys.application()) == null) {
				requireNoFormerApplication(own, documents);
			}
			Set<String> added = releases.added(stored.keySet());
			for (String id : releases.removed(stored.keySet())) {
				StoredJob former = stored.get(id);
				for (JobMethod job : jobs) {
					if (former != null && added.contains(job.id()) && !this.removed.contains(id)
							&& (former.pausedOrDue() || job.mayFollow(former.schedules()))) {
						throw new StartFailureException("This release adds the " + job + ", and no longer has the job '"
								+ id
								+ "'. A renamed job would lose its pause and its missed runs, and run twice during a "
								+ "rolling update.",
								"If you have renamed the job, keep its stored name with @ShardScheduled(name = \"" + id
										+ "\"). " + onPurpose(id));
					}
				}
			}
		}
		return () -> {
			if (entry == null || !entry.value().equals(releases.document())) {
				this.store.commit(Transaction.builder().put(key, releases.document()).build());
			}
		};
	}

	/** The documents of all applications share a prefix, so that one list finds them. */
	private String jobNames() {
		return Keys.child(this.runtime.prefix(), "job-names");
	}

	private void requireNoFormerApplication(Set<String> ownJobs, List<Entry> documents) {
		for (Entry other : documents) {
			for (Releases.Release release : Releases.parse(other.value(), role(), ownJobs).recorded()) {
				// Both ways, because a shared module can give two applications the same
				// job. If that is all they have, only the user can tell them apart.
				if (hasMostOf(ownJobs, List.copyOf(release.names()))
						&& hasMostOf(release.names(), List.copyOf(ownJobs))) {
					throw renamedApplication(other.key().substring(jobNames().length() + 1),
							"the coordination store has its jobs "
									+ ownJobs.stream().filter(release.names()::contains).sorted().toList());
				}
			}
		}
	}

	private static boolean hasMostOf(Set<String> names, List<String> others) {
		return 2 * others.stream().filter(names::contains).count() > others.size();
	}

	private StartFailureException renamedApplication(String former, String evidence) {
		return new StartFailureException(
				"The application '" + this.service + "' would start empty, although " + evidence + " under the name '"
						+ former + "'.",
				"If it is the same application, set 'sm.service=" + SettingText.write(former)
						+ "'. If it is another application, such as one that gets these names from a shared module, set both "
						+ "'spring.application.name' and 'sm.service' to '" + this.service + "'.");
	}

	private static String onPurpose(String name) {
		return "If you have removed it on purpose, add '" + name + "' to 'sm.removed-names'.";
	}

	/** Removes the hash that a service has in the tables if its name is not portable. */
	private static String plain(String service) {
		return service.replaceFirst("~.*", "");
	}

	private String role() {
		return (this.participates ? "participant " : "client ")
				+ this.profiles.stream().sorted().collect(Collectors.joining(","));
	}

}

package dev.sm.internal.backplane.connection;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Tracks the unfinished commands that were submitted on this instance, and sends each
 * command to the newest known connection of its key. If no connection is known, the
 * router first asks the other instances for their latest connections (a <i>sync</i>),
 * because the client may have connected a moment ago.
 */
final class Router {

	private final Holder local;

	private final Links links;

	private final Map<String, Route> routes = new HashMap<>();

	/**
	 * The routes with commands that are waiting for their client's connection to be
	 * found.
	 */
	private final Set<Route> unresolved = new LinkedHashSet<>();

	/**
	 * The commands that were passed to the instance with the connection and have no
	 * result yet, by their attempt numbers.
	 */
	private final Map<Long, Dispatched> dispatched = new LinkedHashMap<>();

	private final LongSupplier clockNanos;

	private long lastNumber;

	Router(Holder local, Links links, LongSupplier clockNanos) {
		this.local = local;
		this.links = links;
		this.clockNanos = clockNanos;
	}

	/**
	 * Accepts a new command and starts to route it.
	 * @param caller called once with the outcome, and with the client's response or the
	 * reason for the failure
	 */
	void add(ClientCommand command, BiConsumer<Result.Status, String> caller) {
		Route route = this.routes.computeIfAbsent(command.key(), Route::new);
		Pending pending = new Pending(++this.lastNumber, command, route, caller);
		route.backlog += command.size();
		if (route.backlog > ClientCommand.MAX_BACKLOG) {
			finish(pending, Result.Status.REFUSED, "its client has too many unfinished commands");
		}
		else {
			route(pending);
		}
	}

	private void route(Pending pending) {
		long nowNanos = this.clockNanos.getAsLong();
		pending.waitUntilNanos = Math.min(nowNanos + Links.SYNC_TIMEOUT_NANOS, pending.command.deadlineNanos());
		pending.sync = Long.MAX_VALUE;
		pending.route.waiting.put(pending.number, pending);
		this.unresolved.add(pending.route);
		resolve(pending.route, nowNanos);
		if (pending.route.waiting.containsKey(pending.number)) {
			pending.sync = this.links.requestSync();
			// If there are no other instances, the sync is already complete, so check
			// again.
			resolve(pending.route, nowNanos);
		}
	}

	/**
	 * Retries the connection lookup for all commands that are waiting for a connection.
	 */
	void resolveAll(long nowNanos) {
		List.copyOf(this.unresolved).forEach((route) -> resolve(route, nowNanos));
	}

	private void resolve(Route route, long nowNanos) {
		Holder holder = this.local;
		for (Link link : this.links.all()) {
			if (link.locate(route.key).isNewerThan(holder.locate(route.key))) {
				holder = link;
			}
		}
		Location location = holder.locate(route.key);
		while (!route.waiting.isEmpty()) {
			Pending first = route.waiting.firstEntry().getValue();
			boolean certain = location.exists() ? !this.links.isCatchingUp(nowNanos)
					: this.links.isSynced(first.sync, nowNanos);
			if (!certain && nowNanos < first.waitUntilNanos) {
				return;
			}
			route.waiting.remove(first.number);
			if (location.exists()) {
				dispatch(first, new Target(holder, location.connection()), nowNanos);
			}
			else {
				finish(first, Result.Status.REFUSED, certain ? "its client is not connected"
						: "its client is not connected to any instance that has answered");
			}
		}
		this.unresolved.remove(route);
	}

	private void dispatch(Pending pending, Target target, long nowNanos) {
		if (nowNanos >= pending.command.deadlineNanos()) {
			finish(pending, Result.Status.REFUSED, "its time was up before its connection was found");
		}
		else if (pending.route.lastSentNumbers.merge(target, pending.number, Math::max) > pending.number) {
			finish(pending, Result.Status.REFUSED, "its client has reconnected, and a later command has overtaken it");
		}
		else {
			Attempt attempt = new Attempt(++this.lastNumber, target.connection(), pending.command);
			this.dispatched.put(attempt.number(), new Dispatched(attempt, target.holder(), pending));
			target.holder().submit(attempt, this::onResult);
		}
	}

	/**
	 * Handles the result of an attempt. A command that was not written because its
	 * connection had closed or been replaced is routed again. Any other result finishes
	 * the command.
	 */
	void onResult(Result result) {
		// Guarantee B4: only the first result of an attempt counts. A result can arrive
		// twice, and routing the command again for each copy would write it twice.
		Dispatched ended = this.dispatched.remove(result.attempt());
		if (ended != null && result.status() == Result.Status.MISDIRECTED) {
			route(ended.pending());
		}
		else if (ended != null) {
			finish(ended.pending(), result.status(), result.text());
		}
	}

	void onGone(Link link) {
		withdraw(link, Long.MAX_VALUE, Result.Status.MISDIRECTED);
		abandon((each) -> each.holder().equals(link), link + " has left");
	}

	/** Fails the commands whose deadline is at or before the given time. */
	void expire(long cutoffNanos, String reason) {
		resolveAll(cutoffNanos);
		this.links.all().forEach((link) -> withdraw(link, cutoffNanos, Result.Status.REFUSED));
		abandon((each) -> each.attempt().command().deadlineNanos() <= cutoffNanos, reason);
	}

	private void withdraw(Link link, long cutoffNanos, Result.Status status) {
		link.withdraw(cutoffNanos)
			.forEach((attempt) -> onResult(attempt.result(status, link + " was not reached in time")));
	}

	private void abandon(Predicate<Dispatched> which, String reason) {
		for (Dispatched each : this.dispatched.values().stream().filter(which).toList()) {
			onResult(each.attempt().result(Result.Status.UNKNOWN, reason));
		}
	}

	private void finish(Pending pending, Result.Status status, String text) {
		pending.route.backlog -= pending.command.size();
		if (pending.route.backlog == 0) {
			this.routes.remove(pending.route.key);
		}
		pending.caller.accept(status, text);
	}

	boolean isIdle() {
		return this.routes.isEmpty();
	}

	private record Target(Holder holder, long connection) {
	}

	private record Dispatched(Attempt attempt, Holder holder, Pending pending) {
	}

	/**
	 * Keeps the commands of one key in order. A route exists while its key has unfinished
	 * commands.
	 */
	private static final class Route {

		private final String key;

		private final NavigableMap<Long, Pending> waiting = new TreeMap<>();

		/** The number of the latest command that was sent to each connection. */
		private final Map<Target, Long> lastSentNumbers = new HashMap<>();

		private long backlog;

		Route(String key) {
			this.key = key;
		}

	}

	private static final class Pending {

		private final long number;

		private final ClientCommand command;

		private final Route route;

		private final BiConsumer<Result.Status, String> caller;

		/**
		 * The number of the sync that this command waits for. If the client's connection
		 * is still unknown after all instances have responded to that sync, the client is
		 * offline.
		 */
		private long sync;

		private long waitUntilNanos;

		Pending(long number, ClientCommand command, Route route, BiConsumer<Result.Status, String> caller) {
			this.number = number;
			this.command = command;
			this.route = route;
			this.caller = caller;
		}

	}

}

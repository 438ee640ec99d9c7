package dev.sm.internal.operations.operator;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.sm.internal.call.Peers;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.PendingMessages;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.state.ValueView;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * What operators can see of keys, and how they repair them. Values come from the key's
 * owner, which may have newer ones than the table. Messages and timers come from the
 * database. Whoever shows a result must have checked that the user is an operator. Errors
 * are logged, so they never quote a key or a value. Thread-safe.
 */
public final class KeyService {

	/** The actions that {@link #execute} takes. */
	public static final List<String> ACTIONS = List.of("set", "remove", "cancel", "erase", "reload");

	private static final int DEFAULT_LIMIT = 20;

	private static final int MAX_LIMIT = 100;

	private final OperatorService operator;

	private final MessageRuntime messages;

	private final Peers peers;

	/** The service that has the inboxes, and that a request means by default. */
	private final String ownService;

	public KeyService(OperatorService operator, MessageRuntime messages, Peers peers, String ownService) {
		this.operator = operator;
		this.messages = messages;
		this.peers = peers;
		this.ownService = ownService;
	}

	public OperatorService operator() {
		return this.operator;
	}

	/** Returns all that a key has. If its owner fails, only the values are missing. */
	public KeyPage describe(@Nullable String requestedService, String key, @Nullable String offset,
			@Nullable String limit) {
		String service = Objects.requireNonNullElse(requestedService, this.ownService);
		int first = OperatorService.offset(offset);
		int count = RequestValidator.integer("limit", limit, DEFAULT_LIMIT, 1, MAX_LIMIT);
		KeyView place = this.operator.place(service, key);
		Map<String, PendingMessages> inboxes = OperatorService.byName(inboxesOf(service),
				(inbox) -> OperatorService.askDatabase(() -> this.messages.pending(inbox, key, first, count)));
		try {
			OperatorKeyCommand read = OperatorKeyCommand.read(service, place);
			Map<String, ValueView> states = askOwner(place, read, OperatorKeyCommand.Values.class).states();
			return new KeyPage(key, service, place.shard(), place.owner(), states, null, inboxes);
		}
		catch (RequestFailedException ex) {
			return new KeyPage(key, service, place.shard(), place.owner(), Map.of(), ex.getMessage(), inboxes);
		}
	}

	/** Adds up what all instances have counted in the last minute. */
	public Traffic traffic() {
		List<KeyTraffic.Report> reports = new ArrayList<>();
		List<String> missing = new ArrayList<>();
		if (this.peers.hasKeyedWork()) {
			askAll(OperatorKeyCommand.traffic(this.ownService), KeyTraffic.Report.class).forEach((instance, report) -> {
				try {
					reports.add(Futures.join(report));
				}
				catch (RequestFailedException ex) {
					missing.add(instance);
				}
			});
		}
		KeyTraffic.Summary summary = KeyTraffic.summarize(reports);
		return new Traffic(summary.busiest().stream().map(this::withOwner).toList(), summary.calls(), missing);
	}

	private OwnedKey withOwner(KeyTraffic.BusyKey key) {
		// The beginning of a long key belongs to another shard than the whole.
		if (key.truncated() || !this.operator.hasService(key.service())) {
			return new OwnedKey(key, false, null, null);
		}
		boolean wholeShard = key.isShardId() && this.operator.fixedShards(key.service()) > 0;
		KeyView place = wholeShard ? this.operator.place(key.service(), key.key(), key.key())
				: this.operator.place(key.service(), key.key());
		return new OwnedKey(key, wholeShard, place.shard(), place.owner());
	}

	/**
	 * Checks the user's role, executes a repair, and logs it whatever its outcome is.
	 * @return the body of the response, which names the service and the action
	 */
	public Map<String, String> execute(OperatorRequest request, Predicate<String> hasRole) {
		return this.operator.execute(request, ACTIONS, hasRole, (action) -> {
			String service = Objects.requireNonNullElse(request.get("service"), this.ownService);
			switch (action) {
				case "set" -> repair(service, request, request.required("value"));
				case "remove" -> repair(service, request, null);
				case "cancel" -> cancel(service, request);
				case "erase" -> erase(service, request);
				default -> reload(service, request.required("state"));
			}
			return Map.of("service", service, "action", action);
		});
	}

	private void repair(String service, OperatorRequest request, @Nullable String value) {
		String version = request.required("version");
		Assert.isTrue(version.matches("-?\\d{1,18}"), "'version' must be the number that was shown with the value");
		KeyView place = this.operator.place(service, request.present("key"));
		OperatorKeyCommand command = OperatorKeyCommand.repair(service, place, request.required("state"), value,
				Long.parseLong(version), Boolean.parseBoolean(request.get("overwrite")));
		askOwner(place, command, Boolean.class);
	}

	private void erase(String service, OperatorRequest request) {
		Assert.isTrue(request.get("state") == null && request.get("inbox") == null,
				"'erase' removes the key from all states and inboxes. For one of them, use 'remove' or 'cancel'");
		KeyView place = this.operator.place(service, request.present("key"));
		askOwner(place, OperatorKeyCommand.erase(service, place), Boolean.class);
	}

	private void cancel(String service, OperatorRequest request) {
		String inbox = request.required("inbox");
		if (!inboxesOf(service).contains(inbox)) {
			throw RequestFailedException.unknown("inbox", inbox, inboxesOf(service));
		}
		if (!OperatorService
			.askDatabase(() -> this.messages.cancel(inbox, request.present("key"), request.present("timer")))) {
			throw RequestFailedException
				.notFound("the key has no such timer in inbox '" + inbox + "'. It may have fired");
		}
	}

	/**
	 * Fails unless all instances answer, because a silent one would keep its old values.
	 */
	private void reload(String service, String state) {
		List<Boolean> declared = askAll(OperatorKeyCommand.reload(service, state), Boolean.class).values()
			.stream()
			.map(Futures::join)
			.toList();
		if (!declared.contains(true)) {
			throw RequestFailedException
				.notFound("no instance declares the state '" + state + "' for service '" + service + "'");
		}
	}

	private Set<String> inboxesOf(String service) {
		return service.equals(this.ownService) ? this.messages.names() : Set.of();
	}

	private <T> T askOwner(KeyView place, OperatorKeyCommand command, Class<T> answerType) {
		String owner = place.owner();
		if (owner == null) {
			throw RequestFailedException.conflict("the key's shard has no owner now");
		}
		return Futures.join(command.send(owner, this.peers.byParticipant().get(owner), answerType));
	}

	/** Asks the participants of a service, and the instances that only make calls. */
	private <T> Map<String, CompletableFuture<T>> askAll(OperatorKeyCommand command, Class<T> answerType) {
		Map<String, Peer> peers = this.peers.byParticipant();
		Set<String> instances = new HashSet<>(peers.keySet());
		this.operator.manager(command.service()).describe().participants().forEach((one) -> instances.add(one.id()));
		return OperatorService.byName(instances, (instance) -> command.send(instance, peers.get(instance), answerType));
	}

	/**
	 * All that a key has.
	 *
	 * @param statesError why the owner gave no values, or {@code null} if it did
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	public record KeyPage(String key, String service, String shard, @Nullable String owner,
			Map<String, ValueView> states, @Nullable String statesError, Map<String, PendingMessages> inboxes) {
	}

	/**
	 * The work of the last minute.
	 *
	 * @param missing the instances that gave no answer, and whose work is left out
	 */
	public record Traffic(List<OwnedKey> busiest, KeyTraffic.CallTotals calls, List<String> missing) {

		/** Returns what a user may see who is no operator. */
		public Traffic withoutKeys() {
			return new Traffic(List.of(), this.calls, this.missing);
		}

	}

	/**
	 * One of the busiest keys with its place.
	 *
	 * @param wholeShard whether the calls were for a fixed shard, and for none of its
	 * keys
	 */
	public record OwnedKey(@JsonUnwrapped KeyTraffic.BusyKey counts, boolean wholeShard, @Nullable String shard,
			@Nullable String owner) {
	}

}

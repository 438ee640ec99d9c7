package dev.sm.system.ledger;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import dev.sm.backplane.ClientConnection;
import dev.sm.backplane.ClientConnections;
import dev.sm.backplane.NotConnectedException;
import dev.sm.system.ledger.Event.Command;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Write;
import org.jspecify.annotations.Nullable;

import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Devices without sockets, which record each command that is written to them. When one
 * connects here, its former connections to other instances still look open.
 */
@RestController
class Terminals {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final Map<String, ClientConnection> open = new ConcurrentHashMap<>();

	private final ClientConnections connections;

	private final Journal journal;

	Terminals(ClientConnections connections, Journal journal) {
		this.connections = connections;
		this.journal = journal;
	}

	@PostMapping("/terminals/{terminal}/connect")
	void connect(@PathVariable String terminal) {
		CompletableFuture<ClientConnection> opened = new CompletableFuture<>();
		opened.complete(this.connections.open(terminal, (id) -> {
			String answer = UUID.randomUUID().toString();
			this.journal.add(new Write(Journal.now(), terminal, id, answer));
			// The answer takes a while, so that faults and closes hit waiting commands.
			opened.thenAcceptAsync((connection) -> connection.answer(id, answer), CompletableFuture
				.delayedExecutor(Math.floorMod(id.hashCode(), 1000), TimeUnit.MILLISECONDS, Runnable::run));
		}));
		close(this.open.put(terminal, opened.join()));
	}

	@PostMapping("/terminals/{terminal}/disconnect")
	void disconnect(@PathVariable String terminal) {
		close(this.open.remove(terminal));
	}

	private static void close(@Nullable ClientConnection connection) {
		if (connection != null) {
			connection.close();
		}
	}

	@PostMapping("/terminals/{terminal}/ask")
	void ask(@PathVariable String terminal) {
		String id = UUID.randomUUID().toString();
		this.connections.ask(terminal, id, id, TIMEOUT)
			.whenComplete((answer, failure) -> record(terminal, id, answer, failure));
	}

	@PostMapping("/terminals/{terminal}/send")
	void send(@PathVariable String terminal) {
		String id = UUID.randomUUID().toString();
		this.connections.send(terminal, id).whenComplete((nothing, failure) -> record(terminal, id, null, failure));
	}

	private void record(String terminal, String id, @Nullable String answer, @Nullable Throwable failure) {
		this.journal.add(new Command(Journal.now(), terminal, id, outcome(failure), answer));
	}

	private static Outcome outcome(@Nullable Throwable failure) {
		if (failure == null) {
			return Outcome.CONFIRMED;
		}
		Throwable cause = (failure instanceof CompletionException) ? failure.getCause() : failure;
		return (cause instanceof NotConnectedException) ? Outcome.NOT_EXECUTED : Outcome.OUTCOME_UNKNOWN;
	}

}

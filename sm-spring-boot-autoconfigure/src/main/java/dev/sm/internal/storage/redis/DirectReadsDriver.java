package dev.sm.internal.storage.redis;

import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.internal.storage.CallerReadFuture;
import dev.sm.storage.NodeCommand;
import io.lettuce.core.RedisCredentials;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shortcut for blocking reads: the caller's thread reads from a second connection, which
 * saves two thread switches. If the response is late or not a value, the shared
 * connection repeats the read. So only that one handles errors and timeouts. Thread-safe.
 */
final class DirectReadsDriver {

	/** The number of reads that make a second connection worth its cost. */
	private static final int READS_BEFORE_CONNECTING = 500;

	private static final Logger logger = LoggerFactory.getLogger(DirectReadsDriver.class);

	private static final long MAX_WAIT = TimeUnit.MILLISECONDS.toNanos(50);

	private static final byte[] GET = ReadSocketDriver.bytes("GET");

	private static final byte[] MGET = ReadSocketDriver.bytes("MGET");

	private final RedisServerSettings.OfUrl server;

	private final long timeout;

	private final ConnectionNames names;

	private final RedisCommands commands;

	/** The second connection, while no caller uses it. */
	private final AtomicReference<@Nullable Connection> idle = new AtomicReference<>();

	/** The reads since the second connection was lost. */
	private final AtomicInteger reads = new AtomicInteger();

	/** The shared connection beside which a second one could not be opened. */
	private volatile @Nullable NodeConnection refused;

	private volatile boolean closed;

	DirectReadsDriver(RedisServerSettings.OfUrl server, Duration timeout, ConnectionNames names,
			RedisCommands commands) {
		this.server = server;
		this.timeout = timeout.toNanos();
		this.names = names;
		this.commands = commands;
	}

	/** Sends a read, on the second connection if that is ready. */
	CompletionStage<List<byte @Nullable []>> send(NodeConnection shared, NodeCommand.Get get) {
		Connection connection = ReadSocketDriver.fits(get.keys()) ? take(shared) : null;
		if (connection != null) {
			try {
				connection.socket.send((get.keys().size() == 1) ? GET : MGET, get.keys(),
						Math.min(MAX_WAIT, this.timeout / 10));
				return new Response(connection, get);
			}
			catch (IOException ex) {
				discard(connection);
			}
		}
		return this.commands.send(shared, get);
	}

	private @Nullable Connection take(NodeConnection shared) {
		Connection connection = this.idle.getAndSet(null);
		if (connection != null && connection.shared != shared) {
			// the address may lead to another server by now
			discard(connection);
			return null;
		}
		if (connection == null && shared != this.refused && this.reads.incrementAndGet() == READS_BEFORE_CONNECTING) {
			SharedClientResources.connecting().execute(() -> connect(shared));
		}
		return connection;
	}

	private void connect(NodeConnection shared) {
		Socket plain = new Socket(Proxy.NO_PROXY);
		try {
			ReadSocketDriver socket = new ReadSocketDriver(plain, this.server.url(),
					(int) TimeUnit.NANOSECONDS.toMillis(this.timeout));
			logIn(socket);
			checkSameServer(socket, shared);
			admit(socket, shared);
			release(new Connection(socket, shared));
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("All reads from {} use the shared connection", this.server.url(), ex);
			ReadSocketDriver.close(plain);
			this.refused = shared;
			this.reads.set(0);
		}
	}

	private void logIn(ReadSocketDriver socket) throws IOException {
		RedisCredentials credentials = this.server.credentials().resolveCredentialsNow();
		if (credentials.hasPassword()) {
			String password = new String(credentials.getPassword());
			socket.call(this.timeout, "AUTH", credentials.hasUsername()
					? new String[] { credentials.getUsername(), password } : new String[] { password });
		}
		if (this.server.url().database() != 0) {
			socket.call(this.timeout, "SELECT", Integer.toString(this.server.url().database()));
		}
	}

	/** A host name or a load balancer may lead each connection to another server. */
	private void checkSameServer(ReadSocketDriver socket, NodeConnection shared) throws IOException {
		List<String> id = runId(socket.call(this.timeout, "INFO", "server"));
		if (id.isEmpty() || !id.equals(runId(await(shared.commands().info("server"))))) {
			throw new IOException("the shared connection may lead to another server");
		}
	}

	private static List<String> runId(String info) {
		return info.lines().filter((line) -> line.startsWith("run_id:")).toList();
	}

	/**
	 * A migration must be able to close this connection too, or it could read stale
	 * values.
	 */
	private void admit(ReadSocketDriver socket, NodeConnection shared) throws IOException {
		String name = this.names.ofShared();
		if (name != null) {
			socket.call(this.timeout, "CLIENT", "SETNAME", name);
			await(this.names.admitNamed(shared.commands()));
		}
	}

	private <T> T await(CompletionStage<T> stage) {
		return stage.toCompletableFuture().copy().orTimeout(this.timeout, TimeUnit.NANOSECONDS).join();
	}

	private void release(Connection connection) {
		discard(this.idle.getAndSet(connection));
		if (this.closed) {
			close();
		}
	}

	private void discard(@Nullable Connection connection) {
		if (connection != null) {
			connection.socket.close();
			this.reads.set(0);
		}
	}

	void close() {
		this.closed = true;
		discard(this.idle.getAndSet(null));
	}

	/** Second connection, which is valid only as long as the shared one. */
	private record Connection(ReadSocketDriver socket, NodeConnection shared) {
	}

	/** Response on the second connection. */
	private final class Response extends CallerReadFuture<List<byte @Nullable []>> {

		private final Connection connection;

		private final NodeCommand.Get get;

		private Response(Connection connection, NodeCommand.Get get) {
			this.connection = connection;
			this.get = get;
		}

		@Override
		public void read() {
			try {
				List<byte @Nullable []> values = this.connection.socket.values(this.get.keys().size());
				release(this.connection);
				complete(values);
			}
			catch (IOException ex) {
				discard(this.connection);
				repeat();
			}
		}

		private void repeat() {
			DirectReadsDriver.this.commands.send(this.connection.shared, this.get).whenComplete((values, failure) -> {
				if (failure != null) {
					completeExceptionally(failure);
				}
				else {
					complete(values);
				}
			});
		}

	}

}

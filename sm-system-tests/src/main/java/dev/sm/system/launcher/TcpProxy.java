package dev.sm.system.launcher;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * One process's ways to servers: proxies that can be cut in either direction, all
 * together. What is sent into a cut is not lost but late: it arrives when the cut is
 * healed, unless the connection was given up meanwhile. Thread-safe.
 */
public class TcpProxy implements AutoCloseable {

	public static final String HOST = "127.0.0.1";

	private boolean to = true;

	private boolean from = true;

	private volatile boolean closed;

	private volatile Duration delay = Duration.ZERO;

	private volatile double breakChance;

	private final AtomicInteger broken = new AtomicInteger();

	private final List<ServerSocket> servers = new CopyOnWriteArrayList<>();

	private final Set<Socket> clients = ConcurrentHashMap.newKeySet();

	/** The way to a server that moves: each new connection asks for its address. */
	public String wayTo(Supplier<InetSocketAddress> address) {
		try {
			ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
			this.servers.add(server);
			run("accept", () -> accept(server, address));
			return HOST + ":" + server.getLocalPort();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** Holds back what is sent to the servers, what comes from them, or both. */
	public synchronized void cut(boolean to, boolean from) {
		this.to = !to;
		this.from = !from;
	}

	/** Ends all open connections. What a cut has held back on them never arrives. */
	public void disconnect() {
		this.clients.forEach(TcpProxy::close);
	}

	public synchronized void heal() {
		this.to = true;
		this.from = true;
		notifyAll();
	}

	/** Holds back each answer of a server for this time. */
	public void delayAnswers(Duration delay) {
		this.delay = delay;
	}

	/**
	 * For some time, ends connections instead of passing on a request or an answer.
	 * @param chance how likely that is for each, from 0 to 1
	 * @return how many connections it ended
	 */
	public int breakConnections(Duration time, double chance) {
		this.breakChance = chance;
		Waits.sleep(time.toMillis());
		this.breakChance = 0;
		return this.broken.getAndSet(0);
	}

	private void accept(ServerSocket server, Supplier<InetSocketAddress> address) {
		while (!this.closed) {
			try {
				Socket client = server.accept();
				run("connect", () -> connect(client, address));
			}
			catch (IOException ex) {
				// closed
				return;
			}
		}
	}

	private void connect(Socket client, Supplier<InetSocketAddress> address) {
		try {
			awaitOpen(true);
			InetSocketAddress target = address.get();
			Socket store = new Socket(target.getAddress(), target.getPort());
			this.clients.add(client);
			client.setTcpNoDelay(true);
			store.setTcpNoDelay(true);
			run("to store", () -> copy(client, store, true));
			run("from store", () -> copy(store, client, false));
		}
		catch (IOException ex) {
			close(client);
		}
	}

	private void copy(Socket source, Socket target, boolean toStore) {
		byte[] buffer = new byte[1 << 14];
		try {
			InputStream in = source.getInputStream();
			OutputStream out = target.getOutputStream();
			for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
				awaitOpen(toStore);
				if (ThreadLocalRandom.current().nextDouble() < this.breakChance) {
					this.broken.incrementAndGet();
					break;
				}
				LockSupport.parkNanos(toStore ? 0 : this.delay.toNanos());
				out.write(buffer, 0, read);
			}
			// the end does not get through a cut either
			awaitOpen(toStore);
		}
		catch (IOException ex) {
			// one end is gone, so the other goes too
		}
		close(source);
		close(target);
		this.clients.remove(source);
	}

	private synchronized void awaitOpen(boolean toStore) throws IOException {
		try {
			while (!this.closed && !(toStore ? this.to : this.from)) {
				wait();
			}
		}
		catch (InterruptedException ex) {
			throw new IOException(ex);
		}
	}

	private static void run(String name, Runnable task) {
		Thread thread = new Thread(task, "network: " + name);
		thread.setDaemon(true);
		thread.start();
	}

	private static void close(Closeable closeable) {
		try {
			closeable.close();
		}
		catch (IOException ex) {
			// it is gone in any case
		}
	}

	@Override
	public void close() {
		this.closed = true;
		heal();
		this.servers.forEach(TcpProxy::close);
	}

}

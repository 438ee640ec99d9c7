package dev.sm.system.launcher;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

import dev.sm.fixture.TcpProxyFixture;

/**
 * One process's ways to servers: proxies that can be cut in either direction, all
 * together. What is sent into a cut is not lost but late: it arrives when the cut is
 * healed, unless the connection was given up meanwhile. Thread-safe.
 */
public class NetworkFaults implements AutoCloseable {

	public static final String HOST = "127.0.0.1";

	private boolean to = true;

	private boolean from = true;

	private volatile Duration delay = Duration.ZERO;

	private volatile double breakChance;

	private final AtomicInteger broken = new AtomicInteger();

	private final List<TcpProxyFixture> proxies = new CopyOnWriteArrayList<>();

	/** The way to a server that moves: each new connection asks for its address. */
	public String wayTo(Supplier<InetSocketAddress> address) {
		TcpProxyFixture proxy = TcpProxyFixture.start(() -> {
			awaitOpen(true);
			return address.get();
		}, (in, out) -> copy(in, out, true), (in, out) -> copy(in, out, false));
		this.proxies.add(proxy);
		return HOST + ":" + proxy.port();
	}

	/** Holds back what is sent to the servers, what comes from them, or both. */
	public synchronized void cut(boolean to, boolean from) {
		this.to = !to;
		this.from = !from;
	}

	/** Ends all open connections. What a cut has held back on them never arrives. */
	public void disconnect() {
		this.proxies.forEach(TcpProxyFixture::cut);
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

	private void copy(InputStream in, OutputStream out, boolean toStore) throws IOException {
		byte[] buffer = new byte[1 << 14];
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

	private synchronized void awaitOpen(boolean toStore) throws IOException {
		try {
			while (!(toStore ? this.to : this.from)) {
				wait();
			}
		}
		catch (InterruptedException ex) {
			throw new IOException(ex);
		}
	}

	@Override
	public void close() {
		this.proxies.forEach(TcpProxyFixture::close);
		heal();
	}

}

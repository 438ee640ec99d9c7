package dev.sm.internal.routing.forward;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;

import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.reactor.IOEventHandler;
import org.apache.hc.core5.reactor.IOSession;
import org.apache.hc.core5.reactor.ProtocolIOSession;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;

/**
 * Relay between the client of a WebSocket and its owner on another instance. No thread
 * waits. When the owner is gone, the relay asks the client to reconnect (1012).
 * Thread-safe.
 */
public final class SocketRelay implements IOEventHandler {

	private static final byte[] SERVICE_RESTART = { (byte) 0x88, 2, 0x03, (byte) 0xf4 };

	private static final byte[] GOING_AWAY = { (byte) 0x88, 2, 0x03, (byte) 0xe9 };

	/** The size of reads, in bytes. */
	public static final int BUFFER = 8192;

	/** If the client leaves during the upgrade, a web server may never join. */
	private static final Timeout JOIN_TIMEOUT = Timeout.ofSeconds(30);

	private static final Timeout CLOSE_TIMEOUT = Timeout.ofSeconds(30);

	private final IOSession owner;

	private final HttpResponse response;

	private final FrameEnds frames = new FrameEnds();

	private final Deque<ByteBuffer> unsent = new ArrayDeque<>();

	/** What the owner has sent before the client joined. */
	private final ByteArrayOutputStream early = new ByteArrayOutputStream(0);

	private byte @Nullable [] earlyEnd;

	private boolean paused;

	private volatile @Nullable Client client;

	private volatile boolean closing;

	private volatile long closeDeadline;

	private volatile boolean over;

	/**
	 * Takes over a connection.
	 * @param response the owner's response to the handshake
	 * @param received the data that came with the response
	 */
	SocketRelay(IOSession owner, HttpResponse response, byte[] received) {
		this.owner = owner;
		this.response = response;
		this.early.writeBytes(received);
		owner.clearEvent(SelectionKey.OP_READ);
		owner.setSocketTimeout(JOIN_TIMEOUT);
		owner.upgrade(this);
	}

	/** Returns the owner's response to the handshake. */
	public HttpResponse response() {
		return this.response;
	}

	/** Connects the client, after it has received the owner's response. */
	public synchronized void join(Client client) {
		this.client = client;
		this.owner.setSocketTimeout(Timeout.DISABLED);
		writable();
		toClient(this.early.toByteArray());
		if (this.over) {
			client.end();
		}
		else if (this.earlyEnd != null) {
			end(this.earlyEnd);
		}
	}

	/**
	 * Sends data of the client to the owner.
	 * @param data the data, which no longer changes
	 * @return whether the owner has accepted all data; otherwise the client pauses
	 * @throws IOException if the owner has disconnected
	 */
	public boolean toOwner(ByteBuffer data) throws IOException {
		synchronized (this.unsent) {
			if (data.hasRemaining()) {
				this.unsent.add(data);
			}
			for (ByteBuffer next = this.unsent.peek(); next != null; next = this.unsent.peek()) {
				this.owner.write(next);
				// with TLS, what was written stays in a buffer until this event
				this.owner.setEvent(SelectionKey.OP_WRITE);
				if (next.hasRemaining()) {
					this.paused = true;
					Objects.requireNonNull(this.client).pause();
					return false;
				}
				this.unsent.remove();
			}
			return true;
		}
	}

	/** If the client does not accept all data, reading from the owner pauses. */
	private synchronized void toClient(byte[] bytes) {
		Client client = this.client;
		if (client == null) {
			this.early.writeBytes(bytes);
			return;
		}
		try {
			this.frames.pass(bytes);
			if (!this.over && !client.send(bytes)) {
				this.owner.clearEvent(SelectionKey.OP_READ);
			}
		}
		catch (IOException ex) {
			close();
			client.end();
		}
	}

	/** Called when the client accepts data again. */
	public synchronized void writable() {
		this.owner.setEvent(SelectionKey.OP_READ);
	}

	/**
	 * Asks the client to reconnect, because this instance stops or the shard has moved.
	 */
	public void leave() {
		end(GOING_AWAY);
	}

	private synchronized void end(byte[] reason) {
		Client client = this.client;
		if (client == null) {
			this.earlyEnd = reason;
		}
		else if (!this.over) {
			if (this.frames.canFollow()) {
				toClient(reason);
			}
			this.over = true;
			client.end();
		}
	}

	public boolean isOver() {
		return this.over;
	}

	/** Called when the client has disconnected. The owner still gets all that it sent. */
	public void close() {
		this.over = true;
		this.closeDeadline = System.nanoTime() + CLOSE_TIMEOUT.toNanoseconds();
		this.closing = true;
		this.owner.setSocketTimeout(CLOSE_TIMEOUT);
		this.owner.setEvent(SelectionKey.OP_READ | SelectionKey.OP_WRITE);
	}

	@Override
	public void connected(IOSession session) {
		// it is already connected
	}

	@Override
	public void inputReady(IOSession session, @Nullable ByteBuffer source) throws IOException {
		ByteBuffer buffer = (source != null) ? source : ByteBuffer.allocate(BUFFER);
		int read = (source != null) ? source.remaining() : session.read(buffer);
		if (read < 0 || (this.closing && System.nanoTime() - this.closeDeadline > 0)) {
			end(SERVICE_RESTART);
			session.close(CloseMode.GRACEFUL);
		}
		else if (read > 0) {
			byte[] bytes = new byte[read];
			((source != null) ? source : buffer.flip()).get(bytes);
			toClient(bytes);
		}
	}

	@Override
	public void outputReady(IOSession session) throws IOException {
		synchronized (this.unsent) {
			if (toOwner(ByteBuffer.allocate(0))) {
				session.clearEvent(SelectionKey.OP_WRITE);
				if (this.closing) {
					endOutput();
				}
				else if (this.paused) {
					this.paused = false;
					Objects.requireNonNull(this.client).resume();
				}
			}
		}
	}

	/**
	 * If the owner wrote to a closed socket, the reset would drop what it has not read.
	 */
	private void endOutput() throws IOException {
		if (((ProtocolIOSession) this.owner).getTlsDetails() == null) {
			((SocketChannel) this.owner.channel()).shutdownOutput();
		}
		else {
			this.owner.close(CloseMode.GRACEFUL);
		}
	}

	@Override
	public void timeout(IOSession session, Timeout timeout) {
		this.over = true;
		session.close(CloseMode.IMMEDIATE);
	}

	@Override
	public void exception(IOSession session, Exception cause) {
		end(SERVICE_RESTART);
	}

	@Override
	public void disconnected(IOSession session) {
		end(SERVICE_RESTART);
	}

	/** Connection to the client, of which each kind of web server has its own. */
	public interface Client {

		/**
		 * Sends data without waiting.
		 * @return whether there is room for more; otherwise {@link #writable()} follows
		 * @throws IOException if the client has disconnected
		 */
		boolean send(byte[] bytes) throws IOException;

		/** Stops reading until the owner accepts data again. */
		void pause();

		/** Continues to read. */
		void resume();

		/** Closes the connection, once all data was sent. */
		void end();

	}

}

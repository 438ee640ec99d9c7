package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;

import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.reactor.IOEventHandler;
import org.apache.hc.core5.reactor.IOSession;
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

	private static final int BUFFER = 8192;

	private final Client client;

	private final FrameEnds frames = new FrameEnds();

	private final Deque<ByteBuffer> unsent = new ArrayDeque<>();

	private boolean paused;

	private volatile @Nullable IOSession owner;

	private volatile @Nullable Set<SocketRelay> open;

	private volatile boolean over;

	public SocketRelay(Client client) {
		this.client = client;
	}

	/**
	 * Connects the client with the owner, after the client has received the owner's
	 * response.
	 */
	public void join(SocketHandshake handshake) {
		IOSession owner = handshake.session();
		this.owner = owner;
		this.open = handshake.relays();
		handshake.relays().add(this);
		toClient(handshake.rest());
		owner.upgrade(this);
		owner.setEvent(SelectionKey.OP_READ);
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
			IOSession owner = this.owner;
			for (ByteBuffer next = this.unsent.peek(); next != null && owner != null; next = this.unsent.peek()) {
				owner.write(next);
				if (next.hasRemaining()) {
					owner.setEvent(SelectionKey.OP_WRITE);
					this.paused = true;
					this.client.pause();
					return false;
				}
				this.unsent.remove();
			}
			return true;
		}
	}

	/** If the client does not accept all data, reading from the owner pauses. */
	private synchronized void toClient(byte[] bytes) {
		IOSession owner = this.owner;
		if (owner == null || this.over) {
			return;
		}
		try {
			this.frames.pass(bytes);
			if (!this.client.send(bytes)) {
				owner.clearEvent(SelectionKey.OP_READ);
			}
		}
		catch (IOException ex) {
			close();
		}
	}

	/** Called when the client accepts data again. */
	public synchronized void writable() {
		IOSession owner = this.owner;
		if (owner != null) {
			owner.setEvent(SelectionKey.OP_READ);
		}
	}

	/** Asks the client to reconnect, because this instance stops. */
	public void leave() {
		end(GOING_AWAY);
	}

	private synchronized void end(byte[] reason) {
		if (this.over) {
			return;
		}
		if (this.frames.canFollow()) {
			toClient(reason);
		}
		this.over = true;
		this.client.close();
	}

	public boolean isOver() {
		return this.over;
	}

	/** Called when the client has disconnected. */
	public void close() {
		this.over = true;
		IOSession owner = this.owner;
		Set<SocketRelay> open = this.open;
		if (owner != null && open != null) {
			open.remove(this);
			owner.close(CloseMode.IMMEDIATE);
		}
	}

	@Override
	public void connected(IOSession session) {
		// it is already connected
	}

	@Override
	public void inputReady(IOSession session, @Nullable ByteBuffer source) throws IOException {
		ByteBuffer buffer = (source != null) ? source : ByteBuffer.allocate(BUFFER);
		int read = (source != null) ? source.remaining() : session.read(buffer);
		if (read < 0) {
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
				if (this.paused) {
					this.paused = false;
					this.client.resume();
				}
			}
		}
	}

	@Override
	public void timeout(IOSession session, Timeout timeout) {
		// a silent WebSocket is not broken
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
		void close();

	}

}

package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SelectionKey;
import java.util.concurrent.locks.Lock;

import javax.net.ssl.SSLException;

import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.reactor.Command;
import org.apache.hc.core5.reactor.IOEventHandler;
import org.apache.hc.core5.reactor.IOSession;
import org.apache.hc.core5.reactor.ssl.SSLIOSession;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;

/**
 * Connection to an owner, which corrects HttpCore in three ways. Thread-safe.
 * <p>
 * It gives no data while reading is paused. HttpCore reads a chunked body until the
 * socket is empty, even if the client has no room for more. So each slow client would
 * hold megabytes.
 * <p>
 * It reports a failure only after all that the owner has sent. An owner that leaves an
 * upload unread resets the connection, and HttpCore would drop the response.
 * <p>
 * It goes on decrypting after a TLS key update. HttpCore stops there to answer it, and
 * then waits for the socket, although it may have the whole response.
 */
final class OwnerSession implements IOSession {

	/** Each takes up to 16 KB, so that together they empty the buffer of a socket. */
	private static final int MAX_LAST_READS = 1024;

	private final IOSession session;

	private final @Nullable IOEventHandler tls;

	private volatile boolean broken;

	OwnerSession(IOSession session) {
		this.session = session;
		this.tls = (session instanceof SSLIOSession) ? new TlsHandler(session.getHandler()) : null;
	}

	@Override
	public int read(ByteBuffer target) {
		// with TLS, HttpCore does not read the socket while it decodes a body
		if (this.tls == null && this.session.isOpen() && (getEventMask() & SelectionKey.OP_READ) == 0) {
			return 0;
		}
		try {
			int read = this.session.read(target);
			// after a failed write, a reset looks like the regular end of a body
			if (read >= 0 || !this.broken) {
				return read;
			}
		}
		catch (IOException ex) {
			this.broken = true;
		}
		// HttpCore first decodes what it has buffered, and then fails what is incomplete
		this.session.close(CloseMode.IMMEDIATE);
		return 0;
	}

	/** Discards the data once a write has failed. Reading then finds the end. */
	@Override
	public int write(ByteBuffer source) {
		int length = source.remaining();
		if (!this.broken) {
			try {
				return this.session.write(source);
			}
			catch (IOException ex) {
				this.broken = true;
			}
		}
		source.position(source.limit());
		return length;
	}

	/** The pool keeps only a connection that is open. */
	@Override
	public boolean isOpen() {
		return !this.broken && this.session.isOpen();
	}

	@Override
	public IOEventHandler getHandler() {
		return (this.tls != null) ? this.tls : this.session.getHandler();
	}

	@Override
	public void upgrade(IOEventHandler handler) {
		this.session.upgrade(handler);
	}

	@Override
	public Lock getLock() {
		return this.session.getLock();
	}

	@Override
	public void enqueue(Command command, Command.Priority priority) {
		this.session.enqueue(command, priority);
	}

	@Override
	public boolean hasCommands() {
		return this.session.hasCommands();
	}

	@Override
	public Command poll() {
		return this.session.poll();
	}

	@Override
	public ByteChannel channel() {
		return this.session.channel();
	}

	@Override
	public SocketAddress getRemoteAddress() {
		return this.session.getRemoteAddress();
	}

	@Override
	public SocketAddress getLocalAddress() {
		return this.session.getLocalAddress();
	}

	@Override
	public int getEventMask() {
		return this.session.getEventMask();
	}

	@Override
	public void setEventMask(int events) {
		this.session.setEventMask(events);
	}

	@Override
	public void setEvent(int event) {
		this.session.setEvent(event);
	}

	@Override
	public void clearEvent(int event) {
		this.session.clearEvent(event);
	}

	@Override
	public void close() {
		this.session.close();
	}

	@Override
	public void close(CloseMode mode) {
		this.session.close(mode);
	}

	@Override
	public Status getStatus() {
		return this.session.getStatus();
	}

	@Override
	public Timeout getSocketTimeout() {
		return this.session.getSocketTimeout();
	}

	@Override
	public void setSocketTimeout(Timeout timeout) {
		this.session.setSocketTimeout(timeout);
	}

	@Override
	public long getLastReadTime() {
		return this.session.getLastReadTime();
	}

	@Override
	public long getLastWriteTime() {
		return this.session.getLastWriteTime();
	}

	@Override
	public long getLastEventTime() {
		return this.session.getLastEventTime();
	}

	@Override
	public void updateReadTime() {
		this.session.updateReadTime();
	}

	@Override
	public void updateWriteTime() {
		this.session.updateWriteTime();
	}

	@Override
	public String getId() {
		return this.session.getId();
	}

	/** With TLS, this handler writes to the socket, and a failure ends the connection. */
	private final class TlsHandler implements IOEventHandler {

		private final IOEventHandler handler;

		private TlsHandler(IOEventHandler handler) {
			this.handler = handler;
		}

		@Override
		public void outputReady(IOSession session) throws IOException {
			try {
				this.handler.outputReady(session);
			}
			catch (SSLException ex) {
				throw ex;
			}
			catch (IOException ex) {
				OwnerSession.this.broken = true;
				for (int reads = 0; reads < MAX_LAST_READS && OwnerSession.this.session.isOpen(); reads++) {
					this.handler.inputReady(session, null);
				}
				throw ex;
			}
			if (isOpen() && (getEventMask() & SelectionKey.OP_READ) != 0) {
				this.handler.inputReady(session, null);
			}
		}

		@Override
		public void connected(IOSession session) throws IOException {
			this.handler.connected(session);
		}

		@Override
		public void inputReady(IOSession session, @Nullable ByteBuffer source) throws IOException {
			this.handler.inputReady(session, source);
		}

		@Override
		public void timeout(IOSession session, Timeout timeout) throws IOException {
			this.handler.timeout(session, timeout);
		}

		@Override
		public void exception(IOSession session, Exception cause) {
			this.handler.exception(session, cause);
		}

		@Override
		public void disconnected(IOSession session) {
			this.handler.disconnected(session);
		}

	}

}

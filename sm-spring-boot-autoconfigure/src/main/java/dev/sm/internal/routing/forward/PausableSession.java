package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SelectionKey;
import java.util.concurrent.locks.Lock;

import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.reactor.Command;
import org.apache.hc.core5.reactor.IOEventHandler;
import org.apache.hc.core5.reactor.IOSession;
import org.apache.hc.core5.reactor.ssl.SSLIOSession;
import org.apache.hc.core5.util.Timeout;

/**
 * Connection to an owner that gives no data while reading is paused. HttpCore reads a
 * chunked body until the socket is empty, even if the client has no room for more. So
 * each slow client would hold megabytes. Thread-safe.
 */
final class PausableSession implements IOSession {

	private final IOSession session;

	private PausableSession(IOSession session) {
		this.session = session;
	}

	/** With TLS, HttpCore does not read the socket while it decodes a body. */
	static IOSession of(IOSession session) {
		return (session instanceof SSLIOSession) ? session : new PausableSession(session);
	}

	@Override
	public int read(ByteBuffer target) throws IOException {
		return (isOpen() && (getEventMask() & SelectionKey.OP_READ) == 0) ? 0 : this.session.read(target);
	}

	@Override
	public IOEventHandler getHandler() {
		return this.session.getHandler();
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

	@Override
	public boolean isOpen() {
		return this.session.isOpen();
	}

	@Override
	public int write(ByteBuffer source) throws IOException {
		return this.session.write(source);
	}

}

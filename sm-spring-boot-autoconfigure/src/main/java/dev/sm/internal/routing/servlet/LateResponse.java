package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.function.BooleanSupplier;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;

/**
 * Response whose success becomes status 502 if the state of its shard has left before the
 * status is sent. Servlets have no callback for that moment, so each call that may send
 * it checks first.
 */
final class LateResponse extends HttpServletResponseWrapper {

	/** Attribute of the request with its response. */
	static final String ATTRIBUTE = LateResponse.class.getName();

	private final BooleanSupplier late;

	LateResponse(HttpServletResponse response, BooleanSupplier late) {
		super(response);
		this.late = late;
	}

	/** Fails the request if it is late, and returns whether it is. */
	boolean check() {
		boolean late = !isCommitted() && this.late.getAsBoolean();
		if (late && getStatus() < SC_BAD_REQUEST) {
			setStatus(SC_BAD_GATEWAY);
		}
		return late;
	}

	@Override
	public void flushBuffer() throws IOException {
		check();
		super.flushBuffer();
	}

	@Override
	public void sendRedirect(String location) throws IOException {
		sendRedirect(location, SC_FOUND, true);
	}

	@Override
	public void sendRedirect(String location, int status) throws IOException {
		sendRedirect(location, status, true);
	}

	@Override
	public void sendRedirect(String location, boolean clearBuffer) throws IOException {
		sendRedirect(location, SC_FOUND, clearBuffer);
	}

	@Override
	public void sendRedirect(String location, int status, boolean clearBuffer) throws IOException {
		if (check()) {
			return;
		}
		if (status == SC_FOUND && clearBuffer) {
			// older wrappers override only this method
			super.sendRedirect(location);
		}
		else {
			super.sendRedirect(location, status, clearBuffer);
		}
	}

	@Override
	public ServletOutputStream getOutputStream() throws IOException {
		ServletOutputStream body = super.getOutputStream();
		return new ServletOutputStream() {

			@Override
			public void write(int b) throws IOException {
				check();
				body.write(b);
			}

			@Override
			public void write(byte[] bytes, int offset, int count) throws IOException {
				check();
				body.write(bytes, offset, count);
			}

			@Override
			public void print(String text) throws IOException {
				check();
				body.print(text);
			}

			@Override
			public void flush() throws IOException {
				check();
				body.flush();
			}

			@Override
			public void close() throws IOException {
				check();
				body.close();
			}

			@Override
			public boolean isReady() {
				return body.isReady();
			}

			@Override
			public void setWriteListener(WriteListener listener) {
				body.setWriteListener(listener);
			}

		};
	}

	@Override
	public PrintWriter getWriter() throws IOException {
		PrintWriter body = super.getWriter();
		return new PrintWriter(new Writer() {

			@Override
			public void write(char[] text, int offset, int count) {
				check();
				body.write(text, offset, count);
			}

			@Override
			public void flush() {
				check();
				body.flush();
			}

			@Override
			public void close() {
				check();
				body.close();
			}

		}) {

			@Override
			public boolean checkError() {
				check();
				return body.checkError();
			}

		};
	}

}

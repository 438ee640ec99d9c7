package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.io.PrintWriter;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import org.jspecify.annotations.Nullable;

/**
 * Response to a forwarded request in Tomcat, whose body has a length or chunks. With
 * {@code Connection: close}, which a stopping instance sets, Tomcat would end the body by
 * closing the connection. The first instance could not tell that from a failure.
 */
final class ChunkedResponse extends HttpServletResponseWrapper {

	ChunkedResponse(HttpServletResponse response) {
		super(response);
	}

	@Override
	public void setHeader(String name, @Nullable String value) {
		if (!asksForChunks(name, value)) {
			super.setHeader(name, value);
		}
	}

	@Override
	public void addHeader(String name, @Nullable String value) {
		if (!asksForChunks(name, value)) {
			super.addHeader(name, value);
		}
	}

	/** Tomcat would add the same header again, and HttpCore refuses two. */
	private static boolean asksForChunks(String name, @Nullable String value) {
		return "Transfer-Encoding".equalsIgnoreCase(name) && "chunked".equalsIgnoreCase(value);
	}

	@Override
	public ServletOutputStream getOutputStream() throws IOException {
		requireEnd();
		return super.getOutputStream();
	}

	@Override
	public PrintWriter getWriter() throws IOException {
		requireEnd();
		return super.getWriter();
	}

	@Override
	public void flushBuffer() throws IOException {
		requireEnd();
		super.flushBuffer();
	}

	private void requireEnd() {
		if (!isCommitted() && "close".equalsIgnoreCase(getHeader("Connection")) && !containsHeader("Content-Length")
				&& getStatus() != SC_NO_CONTENT && getStatus() != SC_NOT_MODIFIED && getTrailerFields() == null) {
			// the chance of trailers makes Tomcat use chunks
			setTrailerFields(() -> null);
		}
	}

}

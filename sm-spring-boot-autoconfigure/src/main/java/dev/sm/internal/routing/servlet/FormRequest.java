package dev.sm.internal.routing.servlet;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;

import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

/**
 * Request whose form was read to find its key, and can be read again. As in a servlet
 * container, its body is empty once parameters were requested.
 */
final class FormRequest extends ParameterRequest {

	private final byte[] form;

	private @Nullable Map<String, String[]> parameters;

	FormRequest(HttpServletRequest request, byte[] form) {
		super(request);
		this.form = form;
	}

	@Override
	Map<String, String[]> parameters() {
		if (this.parameters == null) {
			// containers only read the form of a POST request
			this.parameters = parse(getQueryString(), getMethod().equals("POST") ? this.form : null);
		}
		return this.parameters;
	}

	@Override
	public ServletInputStream getInputStream() {
		boolean taken = this.parameters != null && getMethod().equals("POST");
		return new Replay(new ByteArrayInputStream(taken ? new byte[0] : this.form));
	}

	@Override
	public BufferedReader getReader() {
		return new BufferedReader(new InputStreamReader(getInputStream(), StandardCharsets.UTF_8));
	}

	/** Input stream that returns the form again. */
	private static final class Replay extends ServletInputStream {

		private final ByteArrayInputStream bytes;

		private Replay(ByteArrayInputStream bytes) {
			this.bytes = bytes;
		}

		@Override
		public int read() {
			return this.bytes.read();
		}

		@Override
		public int read(byte[] bytes, int offset, int length) {
			return this.bytes.read(bytes, offset, length);
		}

		@Override
		public boolean isFinished() {
			return this.bytes.available() == 0;
		}

		@Override
		public boolean isReady() {
			return true;
		}

		@Override
		public void setReadListener(ReadListener listener) {
			throw new IllegalStateException("the form is already in memory; read it without a ReadListener");
		}

	}

}

package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.http.MediaType;

/**
 * Request wrapper that is used to look up the key. It hides the attributes that the
 * mappings of Spring MVC set from the original request. A form is only read if parameters
 * are needed, and can be read again afterwards.
 */
final class LookupRequest extends ParameterRequest {

	/** The default limit of containers for the size of a form. */
	private static final int MAX_FORM = 2 << 20;

	private final Map<String, Object> attributes = new HashMap<>();

	private final Runnable beforeRead;

	private byte @Nullable [] form;

	private @Nullable Map<String, String[]> parameters;

	private String method;

	/**
	 * Creates a wrapper.
	 * @param beforeRead runs before the body is read
	 */
	LookupRequest(HttpServletRequest request, Runnable beforeRead) {
		super(request);
		this.beforeRead = beforeRead;
		this.method = request.getMethod();
	}

	/** Returns the form, or {@code null} if it was not read. */
	byte @Nullable [] form() {
		return this.form;
	}

	/** Uses the form parameter {@code _method} as the HTTP method, if that is enabled. */
	void hideMethod(boolean counts) {
		String hidden = (counts && this.method.equals("POST")) ? getParameter("_method") : null;
		if (hidden != null) {
			this.method = hidden.toUpperCase(Locale.ENGLISH);
		}
	}

	@Override
	Map<String, String[]> parameters() {
		if (this.parameters == null) {
			String type = String.valueOf(getContentType()).toLowerCase(Locale.ENGLISH);
			if (type.startsWith(MediaType.APPLICATION_FORM_URLENCODED_VALUE)) {
				this.form = read();
				this.parameters = parse(getQueryString(), this.form);
			}
			else {
				// the container would read the parts of a multipart request
				this.parameters = type.startsWith("multipart/") ? parse(getQueryString(), null)
						: getRequest().getParameterMap();
			}
		}
		return this.parameters;
	}

	private byte[] read() {
		if (getContentLengthLong() > MAX_FORM) {
			throw new FormTooLargeException(MAX_FORM);
		}
		this.beforeRead.run();
		try {
			byte[] read = getInputStream().readNBytes(MAX_FORM + 1);
			if (read.length > MAX_FORM) {
				throw new FormTooLargeException(MAX_FORM);
			}
			return read;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@Override
	public String getMethod() {
		return this.method;
	}

	@Override
	public @Nullable Object getAttribute(String name) {
		return this.attributes.get(name);
	}

	@Override
	public void setAttribute(String name, @Nullable Object value) {
		if (value == null) {
			removeAttribute(name);
		}
		else {
			this.attributes.put(name, value);
		}
	}

	@Override
	public void removeAttribute(String name) {
		this.attributes.remove(name);
	}

	@Override
	public Enumeration<String> getAttributeNames() {
		return Collections.enumeration(this.attributes.keySet());
	}

}

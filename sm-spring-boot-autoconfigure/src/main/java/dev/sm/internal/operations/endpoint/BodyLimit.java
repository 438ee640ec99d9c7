package dev.sm.internal.operations.endpoint;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

import dev.sm.internal.services.http.Responses;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpInputMessage;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.mvc.method.annotation.RequestBodyAdviceAdapter;

/**
 * Limit for request bodies of sm's own endpoints and console. These bodies are parsed
 * into memory, and many small values can take far more space than the text. Other request
 * bodies are not limited. Thread-safe.
 */
@ControllerAdvice
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class BodyLimit extends RequestBodyAdviceAdapter {

	/**
	 * The limit in bytes: a task of 64 KB may be written in escapes of six bytes each.
	 */
	public static final int MAX = 1024 * 1024;

	/** The handlers with which Spring Boot calls endpoints. */
	private static final Pattern ACTUATOR = Pattern.compile("org\\.springframework\\.boot\\.(.*\\.)?actuate\\..*");

	private static final String CONSOLE = "dev.sm.internal.operations.console";

	private final BeanFactory beans;

	public BodyLimit(BeanFactory beans) {
		this.beans = beans;
	}

	@Override
	public boolean supports(MethodParameter parameter, Type type,
			Class<? extends HttpMessageConverter<?>> converterType) {
		Class<?> asked = parameter.getContainingClass();
		return CONSOLE.equals(asked.getPackageName()) || (ACTUATOR.matcher(asked.getName()).matches() && isOurs());
	}

	/**
	 * Whether an endpoint is one of sm's; Boot calls all endpoints through methods of one
	 * class.
	 */
	private boolean isOurs() {
		RequestAttributes request = RequestContextHolder.getRequestAttributes();
		Object pattern = (request != null)
				? request.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE, RequestAttributes.SCOPE_REQUEST)
				: null;
		return pattern != null && OwnEndpoints.paths(this.beans)
			.stream()
			.anyMatch((path) -> (pattern + "/").contains("/" + path + "/"));
	}

	@Override
	public HttpInputMessage beforeBodyRead(HttpInputMessage message, MethodParameter parameter, Type type,
			Class<? extends HttpMessageConverter<?>> converterType) throws IOException {
		if (message.getHeaders().getContentLength() > MAX) {
			throw new TooLongException();
		}
		byte[] body = message.getBody().readNBytes(MAX + 1);
		if (body.length > MAX) {
			throw new TooLongException();
		}
		return new Read(message.getHeaders(), new ByteArrayInputStream(body));
	}

	@ExceptionHandler
	void refused(TooLongException failure, HttpServletResponse response) throws IOException {
		response.setStatus(failure.getStatusCode().value());
		// the endpoints also work without Jackson 3
		Responses.bytes(response, MediaType.APPLICATION_JSON,
				("{\"error\":\"" + failure.getReason() + "\"}").getBytes(StandardCharsets.UTF_8));
	}

	/** Request body that was read. */
	private static final class Read implements HttpInputMessage {

		private final HttpHeaders headers;

		private final InputStream body;

		private Read(HttpHeaders headers, InputStream body) {
			this.headers = headers;
			this.body = body;
		}

		@Override
		public HttpHeaders getHeaders() {
			return this.headers;
		}

		@Override
		public InputStream getBody() {
			return this.body;
		}

	}

	/**
	 * Exception for a body that is too long, which Spring MVC turns into status 413 even
	 * without advices.
	 */
	@SuppressWarnings("serial")
	static final class TooLongException extends ResponseStatusException {

		private TooLongException() {
			super(HttpStatus.CONTENT_TOO_LARGE, "the request body must have at most " + MAX + " bytes");
		}

	}

}

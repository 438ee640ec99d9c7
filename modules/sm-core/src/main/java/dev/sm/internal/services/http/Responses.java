package dev.sm.internal.services.http;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

import jakarta.servlet.ServletResponse;
import jakarta.servlet.ServletResponseWrapper;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;
import org.springframework.web.util.ContentCachingResponseWrapper;

/**
 * Writes the responses of sm's own controllers. A returned value would pass through the
 * application's converters and advice, which may rename, wrap or encode it.
 */
public final class Responses {

	private static final MediaType TEXT = new MediaType(MediaType.TEXT_PLAIN, StandardCharsets.UTF_8);

	private Responses() {
	}

	public static void json(HttpServletResponse response, @Nullable Object body) throws IOException {
		response.setHeader(HttpHeaders.CACHE_CONTROL, "no-store");
		bytes(response, MediaType.APPLICATION_JSON, JsonMapper.shared().writeValueAsBytes(body));
	}

	public static void error(HttpServletResponse response, int status, @Nullable String message) throws IOException {
		response.setStatus(status);
		json(response, Map.of("error", (message != null) ? message : HttpStatus.valueOf(status).getReasonPhrase()));
	}

	public static void bytes(HttpServletResponse response, MediaType type, byte[] body) throws IOException {
		response.setContentType(type.toString());
		response.setHeader("X-Content-Type-Options", "nosniff");
		response.setContentLength(body.length);
		response.getOutputStream().write(body);
	}

	/** Lets a stream pass filters that collect the body, such as the one for ETags. */
	public static void unbuffer(ServletResponse response) {
		if (response instanceof ServletResponseWrapper wrapper) {
			while (wrapper.getResponse() instanceof ContentCachingResponseWrapper buffer) {
				wrapper.setResponse(buffer.getResponse());
			}
			unbuffer(wrapper.getResponse());
		}
	}

	public static SseEmitter.SseEventBuilder event(String name, Object data) {
		return SseEmitter.event().name(name).data(JsonMapper.shared().writeValueAsString(data), TEXT);
	}

}

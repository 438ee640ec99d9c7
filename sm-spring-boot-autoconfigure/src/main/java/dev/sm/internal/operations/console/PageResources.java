package dev.sm.internal.operations.console;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

import dev.sm.internal.services.http.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.core.io.ClassPathResource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.util.DigestUtils;
import org.springframework.web.context.request.ServletWebRequest;

/**
 * Static files of the console's page, with headers that restrict the browser to this
 * origin.
 */
final class PageResources {

	static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
			+ "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

	private static final String LOCATION = "META-INF/sm/console/";

	private static final Map<String, MediaType> TYPES = Map.of("html", MediaType.TEXT_HTML, "css",
			new MediaType("text", "css"), "js", new MediaType("text", "javascript"), "svg",
			new MediaType("image", "svg+xml"));

	private PageResources() {
	}

	static void write(String name, HttpServletRequest request, HttpServletResponse response) throws IOException {
		MediaType type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
		ClassPathResource resource = new ClassPathResource(LOCATION + name);
		if (type == null || !name.matches("[a-z-]+\\.[a-z]+") || !resource.exists()) {
			response.setStatus(HttpServletResponse.SC_NOT_FOUND);
			return;
		}
		byte[] content = resource.getContentAsByteArray();
		response.setHeader(HttpHeaders.CACHE_CONTROL, "no-cache");
		response.setHeader("Content-Security-Policy", POLICY);
		response.setHeader("Referrer-Policy", "no-referrer");
		if (!new ServletWebRequest(request, response).checkNotModified(DigestUtils.md5DigestAsHex(content))) {
			Responses.bytes(response, new MediaType(type, StandardCharsets.UTF_8), content);
		}
	}

}

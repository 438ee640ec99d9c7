package dev.sm.internal.loadbalancer;

import java.net.URI;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.http.HttpHeaders;
import org.springframework.util.MultiValueMap;
import org.springframework.web.util.UriComponentsBuilder;
import org.springframework.web.util.UriUtils;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * A request that a client is about to send. The expression of a {@link RequestKey} calls
 * these methods by name.
 *
 * @param data the request data of Spring Cloud LoadBalancer
 */
public record SentRequest(RequestData data) {

	public String method() {
		return String.valueOf(this.data.getHttpMethod());
	}

	/** Returns the path as it is sent: escaped, and without the query. */
	public String path() {
		URI url = this.data.getUrl();
		String path = (url != null) ? url.getRawPath() : null;
		return (path == null || path.isEmpty()) ? "/" : path;
	}

	public @Nullable String header(String name) {
		HttpHeaders headers = this.data.getHeaders();
		return (headers != null) ? headers.getFirst(name) : null;
	}

	public @Nullable String param(String name) {
		URI url = this.data.getUrl();
		if (url == null || url.getRawQuery() == null) {
			return null;
		}
		MultiValueMap<String, String> params = UriComponentsBuilder.newInstance()
			.query(url.getRawQuery())
			.build()
			.getQueryParams();
		String value = params.getFirst(UriUtils.encodeQueryParam(name, UTF_8));
		return (value != null) ? UriUtils.decode(value.replace('+', ' '), UTF_8) : null;
	}

	/** Spring Cloud has the cookies of a WebClient, but misreads a header of several. */
	public @Nullable String cookie(String name) {
		Matcher inHeader = Pattern.compile("(?:^|;) *" + Pattern.quote(name) + "=([^;]*)")
			.matcher(String.valueOf(header("Cookie")));
		if (inHeader.find()) {
			return inHeader.group(1);
		}
		MultiValueMap<String, String> cookies = this.data.getCookies();
		return (cookies != null) ? cookies.getFirst(name) : null;
	}

}

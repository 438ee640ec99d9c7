package com.example.webhooks;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

import org.springframework.stereotype.Component;

/** One signed request. A real service must also keep tenants from naming its own network. */
@Component
class Sender {

	private final HttpClient http = HttpClient.newBuilder()
		.version(HttpClient.Version.HTTP_1_1)
		.connectTimeout(Duration.ofSeconds(3))
		.build();

	Answer post(Endpoint endpoint, Event event) throws InterruptedException, GeneralSecurityException {
		try {
			HttpRequest request = HttpRequest.newBuilder(URI.create(endpoint.url))
				.timeout(Duration.ofSeconds(10))
				.header("Content-Type", "application/json")
				.header("Webhook-Id", event.id().toString())
				.header("Webhook-Signature", sign(event.body(), endpoint.secret))
				.POST(HttpRequest.BodyPublishers.ofString(event.body()))
				.build();
			// the timeout ends with the headers, so do not wait for a body
			HttpResponse<InputStream> response = this.http.send(request, HttpResponse.BodyHandlers.ofInputStream());
			response.body().close();
			return new Answer(response.statusCode(),
					response.headers().firstValue("Retry-After").map(Sender::delay).orElse(null));
		}
		catch (IOException | IllegalArgumentException ex) {
			return new Answer(0, null);
		}
	}

	private static String sign(String body, String secret) throws GeneralSecurityException {
		Mac mac = Mac.getInstance("HmacSHA256");
		mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
		return HexFormat.of().formatHex(mac.doFinal(body.getBytes(StandardCharsets.UTF_8)));
	}

	private static Duration delay(String header) {
		if (header.matches("\\d{1,6}")) {
			return Duration.ofSeconds(Long.parseLong(header));
		}
		try {
			ZonedDateTime time = ZonedDateTime.parse(header, DateTimeFormatter.RFC_1123_DATE_TIME);
			return Duration.between(ZonedDateTime.now(), time);
		}
		catch (DateTimeParseException ex) {
			return null;
		}
	}

}

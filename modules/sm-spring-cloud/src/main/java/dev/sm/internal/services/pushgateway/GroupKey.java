package dev.sm.internal.services.pushgateway;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

import org.springframework.util.Assert;
import org.springframework.web.util.UriUtils;

/**
 * Key of a group of metrics on a Pushgateway: the labels of a path such as
 * {@code /metrics/job/backup/instance/db1}. Paths with the same labels are one group,
 * whatever their order and encoding. Immutable.
 */
public record GroupKey(SortedMap<String, String> labels) {

	private static final String PREFIX = "/metrics/";

	private static final String JOB = "job";

	private static final String BASE64 = "@base64";

	public GroupKey {
		labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
	}

	/** Creates a key from the labels in a gateway's list. */
	public static GroupKey of(Map<String, String> labels) {
		return new GroupKey(new TreeMap<>(labels));
	}

	/**
	 * Parses a path.
	 * @param path the path as it was sent, percent-encoded
	 * @throws IllegalArgumentException if a gateway would reject it too
	 */
	public static GroupKey parse(String path) {
		String decoded = UriUtils.decode(path, StandardCharsets.UTF_8);
		Assert.isTrue(decoded.startsWith(PREFIX + JOB), "a metrics path must start with '/metrics/job/'");
		Assert.isTrue(StandardCharsets.UTF_8.newEncoder().canEncode(decoded),
				"a metrics path must not contain half of a surrogate pair");
		String rest = decoded.substring(PREFIX.length());
		if (rest.endsWith("/")) {
			rest = rest.substring(0, rest.length() - 1);
		}
		String[] parts = rest.split("/", -1);
		Assert.isTrue(parts.length % 2 == 0, "each label of a group must have a value");
		TreeMap<String, String> labels = new TreeMap<>();
		for (int i = 0; i < parts.length; i += 2) {
			boolean encoded = parts[i].endsWith(BASE64);
			String name = encoded ? parts[i].substring(0, parts[i].length() - BASE64.length()) : parts[i];
			Assert.isTrue(!name.isEmpty() && (i == 0) == name.equals(JOB),
					"each label of a group must have a name, and 'job' must occur once, as the first");
			labels.put(name, encoded ? decode(parts[i + 1]) : parts[i + 1]);
		}
		Assert.hasLength(labels.get(JOB), "the label 'job' of a group must not be empty");
		return new GroupKey(labels);
	}

	/**
	 * Decodes a Base64 value, with or without padding. An empty value is written as
	 * padding alone.
	 */
	private static String decode(String value) {
		String unpadded = value.replaceAll("=+$", "");
		byte[] bytes = Base64.getUrlDecoder().decode(unpadded);
		String text = new String(bytes, StandardCharsets.UTF_8);
		// A gateway records the failed push under such a label, and then fails each
		// scrape.
		Assert.isTrue(Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8)),
				"each label of a group must have a value in UTF-8");
		return text;
	}

	/**
	 * Returns the key for the continuum: the path with sorted labels and without
	 * encoding. Clients that sort labels and encode nothing send the same path.
	 */
	public String canonical() {
		StringBuilder text = new StringBuilder(PREFIX).append(JOB).append('/').append(this.labels.get(JOB));
		this.labels.forEach((name, value) -> {
			if (!name.equals(JOB)) {
				text.append('/').append(name).append('/').append(value);
			}
		});
		return text.toString();
	}

	/**
	 * Returns a path for requests, with values in Base64 so that any character is safe.
	 */
	public String path() {
		StringBuilder text = new StringBuilder(PREFIX);
		append(text, JOB, this.labels.getOrDefault(JOB, ""));
		this.labels.forEach((name, value) -> {
			if (!name.equals(JOB)) {
				append(text.append('/'), name, value);
			}
		});
		return text.toString();
	}

	private static void append(StringBuilder text, String name, String value) {
		String encoded = Base64.getUrlEncoder().withoutPadding().encodeToString(value.getBytes(StandardCharsets.UTF_8));
		text.append(UriUtils.encodePathSegment(name, StandardCharsets.UTF_8))
			.append(BASE64)
			.append('/')
			.append(encoded.isEmpty() ? "=" : encoded);
	}

}

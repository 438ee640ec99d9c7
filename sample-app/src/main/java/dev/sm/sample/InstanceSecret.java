package dev.sm.sample;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;

import dev.sm.cache.ShardedTemplate;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.server.ResponseStatusException;

/**
 * The secret that only the instances of this application know. The first one creates it,
 * and the others read it from the cache that they share.
 */
@Component
class InstanceSecret {

	/** The header that carries the secret. */
	static final String HEADER = "Instance-Secret";

	private static final Duration TTL = Duration.ofDays(1);

	private final ShardedTemplate cache;

	InstanceSecret(ShardedTemplate cache) {
		this.cache = cache;
	}

	String value() {
		return Objects.requireNonNull(
				this.cache.getOrLoad("instance-secret", String.class, TTL, () -> UUID.randomUUID().toString()));
	}

	/**
	 * Refuses a request that does not come from an instance.
	 * @param secret what the request carries
	 */
	void check(@Nullable String secret) {
		if (secret == null || !MessageDigest.isEqual(secret.getBytes(StandardCharsets.UTF_8),
				value().getBytes(StandardCharsets.UTF_8))) {
			throw new ResponseStatusException(HttpStatus.FORBIDDEN, "only instances of this application may call this");
		}
	}

}

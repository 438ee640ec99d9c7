package dev.sm.internal.start;

import java.net.URI;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class HostAndPortTests {

	@ParameterizedTest
	@CsvSource({ "http://cache, cache, -1", "http://[::1]:80, [::1], 80", "redis://shop_redis, shop_redis, -1",
			"redis://me:secret@shop_redis.local:7000/1, shop_redis.local, 7000" })
	void hostMayContainUnderscores(URI uri, String host, int port) {
		assertThat(HostAndPort.of(uri)).isEqualTo(new HostAndPort(host, port));
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory:a_b", "redis://a_b:port", "redis://a_b@c@d", "redis://a_b,c_d" })
	void otherMalformedAuthoritiesHaveNoHost(URI uri) {
		assertThat(HostAndPort.of(uri)).isNull();
	}

}

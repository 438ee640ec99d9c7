package dev.sm.docs;

import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Stands still an hour before the invoices are due. */
@Configuration
class Time {

	private volatile Instant now = Instant.parse("2026-01-01T02:00:00Z");

	@Bean
	Clock clock() {
		return ((InstantSource) () -> this.now).withZone(ZoneOffset.UTC);
	}

	void strikeThree() {
		advance(3600);
	}

	void advance(long seconds) {
		this.now = this.now.plusSeconds(seconds);
	}

}

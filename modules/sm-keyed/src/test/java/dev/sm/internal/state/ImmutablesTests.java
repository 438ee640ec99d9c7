package dev.sm.internal.state;

import java.time.DayOfWeek;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ImmutablesTests {

	@Test
	void valueIsImmutableOnlyIfAllItsPartsAre() {
		record Box(Object content) {
		}
		assertThat(new Box(Map.of("a", List.of(1L, Instant.EPOCH, DayOfWeek.MONDAY, new Box(null)))))
			.matches(Immutables::isImmutable);
		assertThat(List.of(new ArrayList<>(), new byte[0], new Date(1), new StringBuilder()))
			.noneMatch((part) -> Immutables.isImmutable(new Box(Map.of("a", List.of(part)))));
	}

}

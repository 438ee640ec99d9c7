package dev.sm.internal.operations.diagnostics;

import java.util.Set;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ReleasesTests {

	private String document = "";

	@Test
	void oldestReleasesAreForgottenSoThatTheDocumentStaysSmall() {
		String padding = "x".repeat(1000);
		for (int i = 0; i < 100; i++) {
			start(padding + i);
		}
		assertThat(this.document.length()).isLessThanOrEqualTo(Releases.MAX_CHARACTERS);
		assertThat(of(padding + 50).isKnown()).isTrue();
		assertThat(of(padding + 0).isKnown()).isFalse();
	}

	@Test
	void restartLeavesTheDocumentAsItIs() {
		start("a");
		start("a", "b");
		assertThat(of("b", "a").document()).isEqualTo(this.document).isEqualTo("role\na\nb\n\nrole\na");
	}

	@Test
	void releaseIsComparedWithTheLatestOfThoseThatResembleItMost() {
		start("web");
		start("worker");
		assertThat(of("web", "new").removed(Set.of())).isEmpty();
		start("web", "old");
		assertThat(of("web", "new").removed(Set.of())).containsExactly("old");
		start("web");
		assertThat(of("web", "new").removed(Set.of())).isEmpty();
	}

	@Test
	void nameOfAnEarlierReleaseIsNotNew() {
		start("a");
		start("b");
		assertThat(of("a", "c", "d").added(Set.of("d"))).containsExactly("c");
	}

	private void start(String... names) {
		this.document = of(names).document();
	}

	private Releases of(String... names) {
		return Releases.parse(this.document, "role", Set.of(names));
	}

}

package dev.sm.internal.cache.migration;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The stored formats of a pool, byte for byte.
 */
class StoredPoolDocumentsTests {

	private final Map<String, String> former = read();

	@Test
	void phasesAreReadAndWrittenAsTheyWere() {
		List<String> phases = this.former.keySet().stream().filter((name) -> name.startsWith("phase ")).toList();
		assertThat(phases).hasSize(5);
		for (String phase : phases) {
			String text = this.former.get(phase);
			String written = phase.equals("phase turned") ? text.replace("sweep=", "aborted=6\nsweep=") : text;
			assertThat(PhaseDocument.format(PhaseDocument.parse(text))).as(phase).isEqualTo(written);
			assertThat(PhaseDocument.format(PhaseDocument.parse(text), text)).as(phase).isEqualTo(written);
		}
		Phase turned = PhaseDocument.parse(this.former.get("phase turned"));
		assertThat(turned.view().isMigrating()).isTrue();
		assertThat(turned.to()).isEqualTo(new Layout(Map.of("n1", 100, "n2", 150, "n3", 0)));
		assertThat(PhaseDocument.parse(this.former.get("phase finished")).sweep()).isTrue();
	}

	/**
	 * An instance that does not know the line copies it into each phase that it writes.
	 */
	@ParameterizedTest
	@CsvSource({ "6, SETTLE, true", "6, RUN, true", "6, NEW, true", "7, STABLE, false", "8, RUN, false",
			"9, SETTLE, true", "7, SETTLE, false", "7, RUN, false" })
	void noteOfAnAbortAppliesToOneMigration(long migrationId, String step, boolean aborting) {
		String text = this.former.get("phase turned")
			.replace("m=6\nstep=SETTLE", "m=" + migrationId + "\nstep=" + step);
		assertThat(PhaseDocument.parse(text + "aborted=6\n").aborting()).isEqualTo(aborting);
	}

	@Test
	void placementIsWhatTheSameSettingsHave() {
		PoolSettings same = PoolSettingsBuilder.named("p")
			.algorithm("twemproxy-ketama")
			.hash("fnv1a_64")
			.hashTag("{}")
			.keyPrefix("app:")
			.node(NodeSettingsBuilder.of("a", "memory:a", 1).label("alpha"))
			.node(NodeSettingsBuilder.of("b", "memory:b", 2).label("beta"))
			.build();
		assertThat(PlacementDocument.format(same, List.of("a", "b"))).isEqualTo(this.former.get("placement"));
	}

	@Test
	void confirmationIsReadAndWrittenAsItWas() {
		String text = this.former.get("participant").strip();
		assertThat(Confirmation.parse(text)).isEqualTo(new Confirmation(1, false, "sm:default:p1:20f788b4"));
		assertThat(new Confirmation(1, false, "sm:default:p1:20f788b4").format()).isEqualTo(text);
	}

	/** Each document is a line {@code # NAME} and the lines of its value. */
	private static Map<String, String> read() {
		Map<String, String> documents = new TreeMap<>();
		try (InputStream in = StoredPoolDocumentsTests.class.getResourceAsStream("/former/pools.txt")) {
			String all = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
			for (String document : all.substring(2).split("(?m)^# ")) {
				String[] parts = document.split("\n", 2);
				documents.put(parts[0], parts[1]);
			}
		}
		catch (IOException ex) {
			throw new IllegalStateException(ex);
		}
		return documents;
	}

}

package dev.sm.internal.cache.topology;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Hash tags for algorithms that know nothing of them.
 */
class TaggedContinuumTests {

	private static final ContinuumSpec SPEC = ContinuumSpec.of("weighted").with("a", 1).with("b", 1).with("c", 1);

	private final Continuum whole = Continuum.of(SPEC);

	@ParameterizedTest
	@CsvSource({ "{user1}.name, user1", "{user1}.mail, user1", "x{a}y{b}, a", "x{}y{b}, x{}y{b}", "x{a, x{a",
			"x}a{, x}a{", "{{a}}, {a", "plain, plain" })
	void keyIsPlacedByItsHashTagAsInRedisCluster(String key, String placed) {
		assertThat(TaggedContinuum.placed(key, "{}")).isEqualTo(placed);
		Continuum tagged = new TaggedContinuum(this.whole, "{}");
		assertThat(tagged.nodeFor(key)).isEqualTo(this.whole.nodeFor(placed));
		assertThat(tagged.nodesFor(key, 3)).isEqualTo(this.whole.nodesFor(placed, 3))
			.isEqualTo(Continuum.of(SPEC.hashTag("{}")).nodesFor(key, 3));
		assertThat(tagged.explain(key).why()).isEqualTo(this.whole.explain(placed).why());
		assertThat(tagged.spec()).isEqualTo(SPEC.hashTag("{}"));
	}

	@Test
	void otherTagsMayBeChosen() {
		assertThat(TaggedContinuum.placed("a<b>{c}", "<>")).isEqualTo("b");
		assertThat(TaggedContinuum.placed("{a}b", null)).isEqualTo("{a}b");
	}

}

package dev.sm.internal.ownership.document;

import dev.sm.shard.ShardSpec;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class EncodedIdTests {

	@ParameterizedTest
	@CsvSource({ "dev-7, dev-7", "größe.1, größe.1", "a=b, a=b", "a/b, a=2Fb", "a b#c, a=20b=23c", "'a=b c', a=3Db=20c",
			"🚲, =F0=9F=9A=B2", "50%, 50=25", "$1, =241" })
	void everyNameHasAnId(String name, String id) {
		assertThat(EncodedId.encode(name)).isEqualTo(id);
		assertThat(EncodedId.encode(id)).isEqualTo(id);
		assertThat(EncodedId.decode(id)).isEqualTo(name);
		assertThat(ShardSpec.of(id).id()).isEqualTo(id);
	}

	@ParameterizedTest
	@CsvSource({ "x=41", "=", "a=FF", "a=2f" })
	void idsThatAreNoneStayAsTheyAre(String id) {
		assertThat(EncodedId.decode(id)).isEqualTo(id);
	}

}

package dev.sm.internal.storage.redis;

import io.lettuce.core.RedisCommandExecutionException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class RedisErrorsTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|',
			textBlock = """
					ERR unknown command 'DUMP', with args beginning with: 'ada' | ERR unknown command 'DUMP'
					NOGROUP No such key 'ada's' or consumer group 'g'           | NOGROUP No such key or consumer group 'g'
					NOGROUP No such consumer group 'g' for key name 'ada'       | NOGROUP No such consumer group 'g' for key
					NOPERM User u has no permissions to access the 'ada' key    | NOPERM User u has no permissions to access the key
					""")
	void keyThatTheServerQuotesIsRemoved(String error, String shown) {
		assertThat(RedisErrors.translate("n", new RedisCommandExecutionException(error)))
			.hasMessage("node 'n' returned: " + shown)
			.hasRootCauseMessage(shown);
	}

}

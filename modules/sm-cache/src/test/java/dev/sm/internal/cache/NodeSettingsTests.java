package dev.sm.internal.cache;

import java.util.List;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class NodeSettingsTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			redis://me:se;cret@shop_redis:7000/2                    | redis://shop_redis:7000/2
			redis-sentinel://a:1,[::1]:2?sentinelPassword=secret#main | redis-sentinel://a:1,[::1]:2#main
			jdbc:postgresql://db/cache?password=se@cret               | jdbc:postgresql://db/cache
			jdbc:postgresql://db/cache?password=se#cret               | jdbc:postgresql://db/cache
			jdbc:h2:tcp://db/~/cache;PASSWORD=secret                  | jdbc:h2:tcp://db/~/cache
			jdbc:mysql://(host=db,password=secret)/cache              | jdbc:
			jdbc:mysql://me:se/cret@db/cache                          | jdbc:
			memory:                                                   | memory:
			""")
	void addressContainsNoSecret(String url, String address) {
		assertThat(node(url).address()).isEqualTo(address);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			redis://cache                           | rediss://:secret@CACHE:6379/0           | true
			redis://localhost:7000/1                | redis://127.0.0.1:7000/1                | true
			jdbc:postgresql://db/a                  | jdbc:postgresql://db/a                  | true
			redis://cache                           | redis://cache/1                         | false
			redis://cache                           | redis://cache:6380                      | false
			redis-sentinel://a:1#one                | redis-sentinel://a:1#two                | false
			jdbc:postgresql://db/a?currentSchema=x  | jdbc:postgresql://db/a?currentSchema=y  | false
			memory:                                 | memory:                                 | false
			""")
	void urlsShowWhetherTwoNodesAreOneDatabase(String first, String second, boolean same) {
		assertThat(node(first).hasSameDatabase(node(second))).isEqualTo(same);
	}

	private static NodeSettings node(String url) {
		return new NodeSettings("n", url, 1, null, null, null, null, null, null, List.of());
	}

}

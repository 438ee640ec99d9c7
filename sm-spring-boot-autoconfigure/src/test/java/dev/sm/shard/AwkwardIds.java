package dev.sm.shard;

import java.util.List;

/**
 * Valid shard ids that a store, a format or a protocol could reject or confuse.
 */
public final class AwkwardIds {

	public static final List<String> ALL = List.of("a", "A", "a ", " a", "a.", "ä", "a\u0308", "big boiler",
			"big+boiler", "big%20boiler", "big_boiler", "a/b", "a=2Fb", "a=2fb", "a=3D2Fb", "a%2Fb", "a\\b", "a:b",
			"a~b", "/", "=", "50%", ".", "..", "=2E", "../a", "a\tb", "a\\tb", "a\nb", "a\n", "a\r\n", "a\0b", "a,b",
			"a;b=c?d#e&f", "{a}", "$1", "it's \"<b>\"", "分片", "🚲", "x".repeat(200), "/".repeat(200), "\\".repeat(200),
			"分".repeat(200), "分".repeat(199) + "片",
			// https://github.com/dotnet/orleans/issues/1309
			"tag:abcxyz123.com,2012:test/system#_68c362fd",
			// https://github.com/felixmosh/bull-board/issues/454
			"{test-queue}:test-queue", "{}", "*", "[a]",
			// https://github.com/jobrunr/jobrunr/issues/139
			"Job$$Proxy", "${a}", "#{a}",
			// https://github.com/dashjoin/platform/issues/488
			"\\u0000", "\0",
			// other line ends, and the edges of Unicode
			"a\u0085", "a\u2028", "\u00a0", "\ufeffa", "\ufffd", "\uffff", "\udbff\udfff", "🚲".repeat(100),
			// the same hash code, the same number, and words of other languages
			"Aa", "BB", "17", "017", "+17", "-17", "١٧", "9".repeat(30), "null", "__proto__");

	/** Names of services that a table, a directory or a pool could confuse or reject. */
	public static final List<String> SERVICES = List.of("shop", "Shop",
			// https://github.com/cerbos/query-plan-adapters/issues/436
			"shop ",
			// https://github.com/dapr/dapr/issues/5940
			"my shop",
			// https://github.com/dotnet/orleans/issues/1497
			"my:shop", "my~shop", "my_shop", "商店", "x".repeat(200));

	private AwkwardIds() {
	}

}

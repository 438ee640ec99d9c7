package dev.sm.continuum;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.dynatrace.hash4j.hashing.Hashing;
import org.jspecify.annotations.Nullable;

/**
 * Hash function of another client, including its deviations from the published algorithm.
 * Most functions of libmemcached and twemproxy read bytes as signed characters. Both also
 * calculate the 64-bit FNV-1a in 32 bits, and keep 15 bits of a CRC-32.
 *
 * @param name the name in specs
 * @param values the number of its values, which start at 0
 */
record CompatibleHash(String name, KeyHash function, long values) {

	static final long VALUES_32 = 1L << 32;

	/** The first four bytes of an MD5 digest, in little-endian order. */
	static final CompatibleHash MD5 = full("md5", Md5::first);

	static final CompatibleHash MURMUR3_32 = full("murmur3_32",
			(key, offset, length) -> unsigned(Hashing.murmur3_32().hashBytesToInt(key, offset, length)));

	/** The functions of twemproxy, which have the same names in libmemcached. */
	static final Map<String, CompatibleHash> TWEMPROXY = byName(MD5, full("one_at_a_time", CompatibleHash::oneAtATime),
			full("crc16", (key, from, length) -> unsigned(Crc.sixteenUnmasked(key, from, length))),
			new CompatibleHash("crc32", Crc::upper15, 1 << 15), full("crc32a", Crc::thirtyTwo),
			full("fnv1_64", Fnv.FNV1_64::ofSignedBytes), full("fnv1a_64", Fnv.FNV1A_64::ofSignedBytes),
			full("fnv1_32", Fnv.FNV1_32::ofSignedBytes), full("fnv1a_32", Fnv.FNV1A_32::ofSignedBytes),
			full("hsieh", (key, from, length) -> unsigned(WordHashes.hsieh(key, from, length))),
			full("murmur", (key, from, length) -> unsigned(WordHashes.murmur(key, from, length))),
			full("jenkins", (key, from, length) -> unsigned(WordHashes.jenkins(key, from, length))));

	/**
	 * The functions of spymemcached; those that hash characters use the characters of the
	 * UTF-8 text.
	 */
	static final Map<String, CompatibleHash> SPYMEMCACHED = byName(MD5,
			new CompatibleHash("crc32", Crc::upper15, 1 << 15), ofCharacters("fnv1_64", Fnv.FNV1_64::ofCharacters),
			ofCharacters("fnv1a_64", Fnv.FNV1A_64::ofCharacters), ofCharacters("fnv1_32", Fnv.FNV1_32::ofCharacters),
			ofCharacters("fnv1a_32", Fnv.FNV1A_32::ofCharacters), ofCharacters("native", String::hashCode));

	private static CompatibleHash full(String name, KeyHash function) {
		return new CompatibleHash(name, function, VALUES_32);
	}

	private static CompatibleHash ofCharacters(String name, ToIntFunction<String> function) {
		return full(name, (key, from,
				length) -> unsigned(function.applyAsInt(new String(key, from, length, StandardCharsets.UTF_8))));
	}

	private static Map<String, CompatibleHash> byName(CompatibleHash... hashes) {
		return Stream.of(hashes).collect(Collectors.toUnmodifiableMap(CompatibleHash::name, (hash) -> hash));
	}

	/**
	 * Returns the hash function that a spec names.
	 * @param hashes the functions that the algorithm accepts
	 * @param standard the default function
	 * @throws IllegalArgumentException if the algorithm does not accept the function
	 */
	static CompatibleHash of(ContinuumSpec spec, Map<String, CompatibleHash> hashes, CompatibleHash standard) {
		@Nullable String name = spec.hash();
		if (name == null) {
			return standard;
		}
		CompatibleHash hash = hashes.get(name);
		if (hash == null) {
			throw new IllegalArgumentException("Hash '" + ContinuumSpec.printable(name)
					+ "' does not go with continuum algorithm '" + spec.algorithm() + "'; it must be "
					+ String.join(", ", new TreeMap<>(hashes).keySet()) + ", or absent, which is " + standard.name());
		}
		return hash;
	}

	private static long unsigned(int hash) {
		return Integer.toUnsignedLong(hash);
	}

	/** The one-at-a-time hash by Bob Jenkins, of signed bytes. */
	private static long oneAtATime(byte[] key, int from, int length) {
		int hash = 0;
		for (int i = from; i < from + length; i++) {
			hash += key[i];
			hash += hash << 10;
			hash ^= hash >>> 6;
		}
		hash += hash << 3;
		hash ^= hash >>> 11;
		return unsigned(hash + (hash << 15));
	}

}

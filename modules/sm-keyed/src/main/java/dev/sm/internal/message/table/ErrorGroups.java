package dev.sm.internal.message.table;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.table.InboxStatus.ErrorGroup;
import dev.sm.internal.message.table.MessageSearch.FailingRow;

import org.springframework.util.Assert;

/**
 * Counts failures by their error, in bounded memory. Errors often quote an id, so equal
 * texts alone would give a group for each message. But to ignore all numbers would merge
 * "status 503" with "status 404", and a discard would then lose good messages.
 * <p>
 * So an error is split into its <em>values</em>, the words that may be data, and its
 * <em>shape</em>, the text around them. Within a shape, only a place that has many
 * different values is masked. A group's id names the masked places, so that it selects
 * the same errors later, and on any instance. Not thread-safe.
 */
public final class ErrorGroups {

	/** A UUID, a mail address or a time is one word. */
	private static final Pattern WORD = Pattern.compile("[\\w\\p{L}]+(?:[-+.@][\\w\\p{L}]+|:\\d\\dZ?(?!\\d))*+");

	/** Finds a digit or an at sign in a word, or a quote or an equals sign before it. */
	private static final Pattern SIGN_OF_DATA = Pattern.compile("[\\d@'\"=]");

	/** Stands for a value in a shape. No stored error has this character. */
	private static final String PLACE = "\0";

	/** A place with more different values than this is masked. */
	private static final int FEW_VALUES = 20;

	/** Beyond this, a shape's most varied place is masked even if it has few values. */
	private static final int MAX_GROUPS_OF_SHAPE = 100;

	/** Errors of further shapes are in no group. */
	private static final int MAX_SHAPES = 1000;

	private static final int MAX_LISTED = 20;

	/**
	 * For each shape, its groups, which all have the same mask. Each has the count and
	 * the sum of its rows' fingerprints.
	 */
	private final Map<String, Map<Group, LongSummaryStatistics>> shapes = new HashMap<>();

	private int version;

	public void add(FailingRow failing) {
		long fingerprint = failing.row().fingerprint();
		this.version += (int) fingerprint;
		Group exact = Group.of(failing.error(), failing.key());
		if (this.shapes.size() == MAX_SHAPES && !this.shapes.containsKey(exact.shape())) {
			return;
		}
		Map<Group, LongSummaryStatistics> counts = this.shapes.computeIfAbsent(exact.shape(), (any) -> new HashMap<>());
		BigInteger mask = counts.keySet().stream().findAny().orElse(exact).mask();
		LongSummaryStatistics rows = rowsOf(exact.masked(mask), counts);
		rows.accept(fingerprint);
		if (rows.getCount() == 1) {
			this.shapes.put(exact.shape(), merged(counts, exact.values().size()));
		}
	}

	/** Masks the most varied place, until the groups of a shape are few enough. */
	private static Map<Group, LongSummaryStatistics> merged(Map<Group, LongSummaryStatistics> counts, int places) {
		List<Long> variety = IntStream.range(0, places)
			.mapToObj((place) -> counts.keySet().stream().map((group) -> group.values().get(place)).distinct().count())
			.toList();
		if (counts.size() <= MAX_GROUPS_OF_SHAPE && variety.stream().allMatch((values) -> values <= FEW_VALUES)) {
			return counts;
		}
		int place = variety.indexOf(Collections.max(variety));
		Map<Group, LongSummaryStatistics> fewer = new HashMap<>();
		counts.forEach((group, rows) -> rowsOf(group.masked(group.mask().setBit(place)), fewer).combine(rows));
		return merged(fewer, places);
	}

	private static LongSummaryStatistics rowsOf(Group group, Map<Group, LongSummaryStatistics> counts) {
		return counts.computeIfAbsent(group, (absent) -> new LongSummaryStatistics());
	}

	/** Returns the version of all rows, including those that are in no group. */
	public int version() {
		return this.version;
	}

	public List<ErrorGroup> largest() {
		return this.shapes.values()
			.stream()
			.flatMap((counts) -> counts.entrySet().stream())
			.map((entry) -> entry.getKey().describe(entry.getValue()))
			.sorted(Comparator.comparingLong(ErrorGroup::count).reversed())
			.limit(MAX_LISTED)
			.toList();
	}

	/** Returns a test of whether a row belongs to the group with some id. */
	public static Predicate<FailingRow> membersOf(String id) {
		Assert.isTrue(id.matches("[0-9a-f]{1,125}-[0-9a-f]{12}"), "'group' must be an id from the inbox's 'errors'");
		BigInteger mask = new BigInteger(id.substring(0, id.indexOf('-')), 16);
		return (row) -> Group.of(row.error(), row.key()).masked(mask).id().equals(id);
	}

	/**
	 * @param mask has a bit for each value that was replaced by an asterisk
	 */
	private record Group(String shape, List<String> values, BigInteger mask) {

		static Group of(String error, String key) {
			List<String> wordsOfKey = WORD.matcher(key).results().map(MatchResult::group).toList();
			List<String> values = new ArrayList<>();
			StringBuilder shape = new StringBuilder();
			Matcher word = WORD.matcher(error);
			Matcher sign = SIGN_OF_DATA.matcher(error);
			int copied = 0;
			while (word.find()) {
				if (sign.region(Math.max(word.start() - 1, 0), word.end()).find()
						|| wordsOfKey.contains(word.group())) {
					values.add(word.group());
					shape.append(error, copied, word.start()).append(PLACE);
					copied = word.end();
				}
			}
			return new Group(shape + error.substring(copied), values, BigInteger.ZERO);
		}

		Group masked(BigInteger mask) {
			IntFunction<String> shown = (place) -> mask.testBit(place) ? "*" : this.values.get(place);
			return new Group(this.shape, IntStream.range(0, this.values.size()).mapToObj(shown).toList(), mask);
		}

		ErrorGroup describe(LongSummaryStatistics rows) {
			String text = this.shape.replace("%", "%%").replace(PLACE, "%s").formatted(this.values.toArray());
			return new ErrorGroup(id(), text, rows.getCount(), (int) rows.getSum());
		}

		String id() {
			return this.mask.toString(16) + "-" + RowHash.of(this.shape + this.values).substring(0, 12);
		}

	}

}

package dev.sm.internal.json;

import java.math.BigDecimal;
import java.sql.Timestamp;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.sm.internal.json.ValueCodec.Usage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

import org.springframework.util.LinkedCaseInsensitiveMap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** A copy equals its original, or the value is refused. */
class CopyCheckTests {

	@ParameterizedTest
	@EnumSource(Usage.class)
	void anIgnoredFieldMustBeEmptyInTheThousandthValueToo(Usage usage) {
		record Team(Set<User> users) {
		}
		ValueCodec codec = Codecs.of(Team.class, usage);
		Team plain = new Team(Set.of(new User(1, null)));
		IntStream.range(0, 1000).forEach((i) -> assertThat(codec.copy(plain).value()).isEqualTo(plain));
		assertThatIllegalArgumentException().isThrownBy(() -> codec.copy(new Team(Set.of(new User(1, "secret")))))
			.withMessageContainingAll("Team", "at value.users[].password:", "@JsonIgnore")
			.withMessageNotContaining("secret");
	}

	@Test
	void anIgnoredPrimitiveIsRefusedAndATransientFieldIsExempt() {
		record Stock(@JsonIgnore int reserved) {
		}
		assertRefused(new Stock(3), "value.reserved");
		Line line = new Line();
		line.label = "cached";
		assertThat(copy(line).label).isNull();
	}

	@Test
	void aSubclassIsRefusedAtAnyDepth() {
		record Box<T>(T content) {
		}
		record Order(Map<String, List<Optional<Box<Line>>>> lines) {
		}
		assertRefused(new GiftLine(), Line.class, "@JsonTypeInfo");
		assertRefused(new Order(Map.of("secret", List.of(Optional.of(new Box<>(new GiftLine()))))),
				"value.lines[][][].content", "GiftLine");
	}

	@Test
	void whatIsDeclaredAsObjectOrJsonMayChangeItsType() {
		record Bag(Object any, Map<String, Object> extras, List<?> list, JsonNode json) {
		}
		Bag copy = copy(new Bag(new Line(), Map.of("a", 1L, "b", new TreeSet<>(Set.of(1.5))), List.of(new Date(0)),
				JsonNodeFactory.instance.objectNode().put("n", 5L)));
		assertThat(copy.any()).isEqualTo(Map.of("quantity", 1));
		assertThat(copy.json().get("n").asLong()).isEqualTo(5);
	}

	@Test
	void aCollectionKeepsTheOrderThatItsInitializerGives() {
		Book book = new Book();
		book.bids.put(BigDecimal.ONE, 1L);
		book.days.put(7, 1L);
		book.urgent.add(5);
		book.codes.add("WELCOME");
		book.headers.put("Accept", "*");
		book.lines.add(new Line());
		book.recent.put("a", 1);
		book.recent.put("b", 1);
		book.shared.put(1, 1);
		book.sharedSet.add(1);
		book.byUsage.put(Usage.RESULT, 1);
		Book copy = copy(book);
		copy.bids.put(BigDecimal.TEN, 1L);
		copy.days.put(5, 1L);
		copy.urgent.add(1);
		copy.recent.put("a", 2);
		copy.recent.put("c", 1);
		copy.shared.put(2, 1);
		copy.sharedSet.add(2);
		copy.byUsage.put(Usage.STATE, 1);
		assertThat(copy.byUsage.keySet()).containsExactly(Usage.STATE, Usage.RESULT);
		assertThat(copy.bids.firstKey()).isEqualTo(BigDecimal.TEN);
		assertThat(copy.days.keySet()).containsExactly(5, 7);
		assertThat(copy.urgent.peek()).isEqualTo(1);
		assertThat(copy.codes.add("welcome")).isFalse();
		assertThat(copy.headers.get("accept")).isEqualTo("*");
		assertThat(copy.lines).hasSize(1);
		assertThat(copy.recent.keySet()).containsExactly("a", "c");
		assertThat(copy.shared.keySet()).containsExactly(2, 1);
		assertThat(copy.sharedSet).containsExactly(2, 1);
	}

	@Test
	void anInitializerAlsoCountsBesideAConstructorWithParameters() {
		Ranking ranking = Codecs.read("{'points':[10,90],'name':'a'}", Ranking.class, Usage.STATE);
		assertThat(ranking.points).containsExactly(90, 10);
		assertThat(copy(ranking).points).containsExactly(90, 10);
	}

	@ParameterizedTest
	@EnumSource(Usage.class)
	void aComparatorThatNothingRestoresIsRefusedEvenIfTheCollectionIsEmpty(Usage usage) {
		record Scores(NavigableSet<Integer> best) {
		}
		record Codes(Set<String> used) {
		}
		record Tickets(Queue<Integer> open) {
		}
		record Headers(Map<String, String> all) {
		}
		for (Object value : List.of(new Scores(new TreeSet<>(Comparator.reverseOrder())),
				new Codes(new TreeSet<>(String.CASE_INSENSITIVE_ORDER)), new Tickets(new PriorityQueue<>()))) {
			assertThatIllegalArgumentException().isThrownBy(() -> Codecs.copy(value, usage))
				.withMessageContaining("order of that collection");
		}
		assertThatIllegalArgumentException()
			.isThrownBy(() -> Codecs.copy(new Headers(new LinkedCaseInsensitiveMap<>()), usage))
			.withMessageContaining("ignores the case of its keys");
	}

	@Test
	void aSortedMapThatIsDeclaredAsMapIsRefusedOnceAnUpdateBreaksItsOrder() {
		record Days(Map<Integer, Long> counts) {
		}
		ValueCodec codec = Codecs.of(Days.class, Usage.STATE);
		Days days = (Days) codec.copy(new Days(new TreeMap<>(Map.of(7, 1L, 6, 1L)))).value();
		assertThat(days.counts().keySet()).containsExactly(6, 7);
		days.counts().put(8, 1L);
		assertThat(codec.copy(days, days).value()).isEqualTo(days);
		days.counts().put(5, 1L);
		assertThatIllegalArgumentException().isThrownBy(() -> codec.copy(days, days))
			.withMessageContaining("SortedMap");
		assertThat(codec.copy(new Days(new TreeMap<>(days.counts())), days).value()).isEqualTo(days);
		assertThat(codec.copy(new Days(new LinkedHashMap<>(days.counts())), days).value()).isEqualTo(days);
	}

	@Test
	void enumConstantsAreComparedAndKeepTheirSequenceAsKeys() {
		record Week(Map<Usage, Integer> counts, @JsonIgnore Usage chosen) {

			Week {
				chosen = (chosen != null) ? chosen : Usage.STATE;
			}

		}
		Map<Usage, Integer> counts = new LinkedHashMap<>();
		counts.put(Usage.RESULT, 1);
		counts.put(Usage.STATE, 1);
		assertThat(copy(new Week(counts, null)).counts().keySet()).containsExactly(Usage.RESULT, Usage.STATE);
		assertRefused(new Week(counts, Usage.RESULT), "value.chosen");
	}

	@Test
	void aSequenceThatTheDeclaredTypeLosesIsRefused() {
		record Steps(HashMap<Integer, String> all) {
		}
		LinkedHashMap<Integer, String> steps = new LinkedHashMap<>();
		steps.put(2, "a");
		steps.put(1, "a");
		assertRefused(new Steps(steps), "order of that collection");
	}

	@Test
	void aStateMustNotTurnASetIntoAList() {
		record Tags(Collection<String> all) {
		}
		assertRefused(new Tags(Set.of("a")), "Declare the field as a Set");
		assertThat(Codecs.copy(new Tags(Set.of("a")), Usage.RESULT).all()).containsExactly("a");
	}

	@Test
	void theFieldsOfACollectionsSubclassAreRefused() {
		record Result(List<String> rows) {
		}
		Page page = new Page();
		page.total = 57;
		assertRefused(page, "'total'");
		assertRefused(new Result(page), "value.rows", "'total'");
	}

	@Test
	void aContainerWithoutADeclaredTypeMustHaveNothingButItsElements() {
		@SuppressWarnings("serial")
		class Chunk extends ArrayList<String> {

			int total;

		}
		ValueCodec codec = Codecs.of(Object.class, Usage.RESULT);
		List.of(List.of(1), Map.of(1, 2), new TreeSet<>(), new TreeMap<>()).forEach(codec::requirePlainContainer);
		assertThatIllegalArgumentException().isThrownBy(() -> codec.requirePlainContainer(new Chunk()))
			.withMessageContaining("its field 'total'");
		for (Object ordered : List.of(new TreeSet<String>(Comparator.reverseOrder()), new PriorityQueue<>())) {
			assertThatIllegalArgumentException().isThrownBy(() -> codec.requirePlainContainer(ordered))
				.withMessageContaining("order of that collection");
		}
	}

	@Test
	void aRowOfJdbcTemplateIsRejectedWithItsRemedy() {
		Map<String, Object> row = new LinkedCaseInsensitiveMap<>();
		row.put("CREDITS", 90);
		ValueCodec codec = Codecs.of(Map.class, Usage.RESULT);
		assertThatIllegalArgumentException().isThrownBy(() -> codec.copy(row)).withMessageContaining("queryForMap");
		assertThatIllegalArgumentException().isThrownBy(() -> codec.requirePlainContainer(row))
			.withMessageContaining("queryForMap");
		assertThat(codec.copy(new LinkedHashMap<>(row)).value()).isEqualTo(Map.of("CREDITS", 90));
	}

	@Test
	void anIgnoredCollectionThatCannotBeLoadedIsNamed() {
		Invoice invoice = new Invoice();
		invoice.lines = new AbstractList<>() {

			@Override
			public String get(int index) {
				throw new IllegalStateException("secret");
			}

			@Override
			public int size() {
				throw new IllegalStateException("secret");
			}

		};
		assertRefused(invoice, "at value.lines:", "@JsonIgnore");
	}

	@Test
	void theKeysOfAMapMustComeBack() {
		record Cart(Map<Sku, Integer> items) {
		}
		assertRefused(new Cart(Map.of(new Sku("A"), 1)), "value.items", "@JsonValue");
	}

	@Test
	void aStateMustNotReferToAMutableObjectTwice() {
		record Order(List<Line> lines, Map<String, Line> byId) {
		}
		Line line = new Line();
		Order order = new Order(List.of(line), Map.of("a", line));
		assertRefused(order, "value.byId[]", "twice");
		assertThat(Codecs.copy(order, Usage.RESULT).byId()).hasSize(1);
	}

	@Test
	void aBackReferenceThatJacksonRestoresIsAccepted() {
		Parent parent = new Parent();
		parent.children.add(new Child());
		parent.children.get(0).parent = parent;
		Parent copy = copy(parent);
		assertThat(copy.children.get(0).parent).isSameAs(copy);
	}

	@Test
	void setsAndMapsWithoutASequenceArePairedByContent() {
		record Unordered(HashSet<Line> lines, Set<User> users, Map<String, Line> byId) {

			Unordered {
				users = Set.copyOf(users);
				byId = Map.copyOf(byId);
			}

		}
		HashSet<Line> lines = new HashSet<>();
		Set<User> users = new HashSet<>();
		Map<String, Line> byId = new HashMap<>();
		for (int i = 0; i < 100; i++) {
			lines.add(new Line(i));
			users.add(new User(i * 200, null));
			byId.put("line " + i, new Line(i));
		}
		assertThat(copy(new Unordered(lines, users, byId)).lines()).hasSize(100);
		users.add(new User(1, "secret"));
		assertRefused(new Unordered(lines, users, byId), "value.users[].password");
	}

	@Test
	void aDifferenceIsFoundInArraysAndInHashSetsWithoutEquals() {
		record Shelf(HashSet<Line> set, Line[] array) {
		}
		assertRefused(new Shelf(new HashSet<>(Set.of(new GiftLine())), null), "value.set[]");
		assertRefused(new Shelf(null, new Line[] { new GiftLine() }), "value.array[]");
	}

	@Test
	void aConstructorThatChangesAValueIsRefused() {
		record Growing(List<String> log, Date seen, double rate) {

			Growing {
				log = (log != null) ? Stream.concat(log.stream(), Stream.of("created")).toList() : null;
				seen = (seen != null) ? new Date(seen.getTime() + 1) : null;
				rate *= 2;
			}

		}
		assertRefused(new Growing(List.of(), null, 0), "value.log");
		assertRefused(new Growing(null, new Date(0), 0), "value.seen");
		assertRefused(new Growing(null, null, 1), "value.rate");
	}

	@Test
	void typesOfTheJdkAreComparedByContent() {
		record Row(byte[] taken, int[][] prices, AtomicLong sold, Date seen, Optional<String> note, BitSet blocked) {
		}
		Row copy = copy(new Row(new byte[] { 1 }, new int[][] { { 2 } }, new AtomicLong(3), new Timestamp(4), null,
				new BitSet()));
		assertThat(copy.seen()).hasTime(4);
		assertRefused(new Row(null, null, null, null, null, BitSet.valueOf(new long[] { 128 })), "value.blocked");
	}

	@Test
	void aClassWithAFormatOfItsOwnMayHaveCaches() {
		Code code = new Code("a");
		code.upperCase = "A";
		assertThat(copy(code)).isEqualTo(code);
	}

	@Test
	void jsonIncludeLeavesNothingOut() {
		@JsonInclude(JsonInclude.Include.NON_EMPTY)
		record Profile(List<String> tags, String name) {
		}
		assertThat(copy(new Profile(List.of(), ""))).isEqualTo(new Profile(List.of(), ""));
	}

	private static <T> T copy(T value) {
		return Codecs.copy(value, Usage.STATE);
	}

	private static void assertRefused(Object value, String... words) {
		assertThatIllegalArgumentException().isThrownBy(() -> copy(value))
			.withMessageContainingAll(words)
			.withMessageNotContaining("secret");
	}

	private static void assertRefused(Object value, Class<?> declared, String word) {
		assertThatIllegalArgumentException().isThrownBy(() -> Codecs.of(declared, Usage.STATE).copy(value))
			.withMessageContaining(word);
	}

	static class Invoice {

		@JsonIgnore
		List<String> lines = new ArrayList<>();

	}

	/** Like an entity, it is equal to any other with its id. */
	record User(int id, @JsonIgnore String password) {

		@Override
		public boolean equals(Object other) {
			return other instanceof User user && user.id == this.id;
		}

		@Override
		public int hashCode() {
			return this.id;
		}

	}

	static class Line {

		int quantity = 1;

		transient String label;

		Line() {
		}

		Line(int quantity) {
			this.quantity = quantity;
		}

	}

	static class GiftLine extends Line {

	}

	@SuppressWarnings("serial")
	static class Book {

		final NavigableMap<BigDecimal, Long> bids = new TreeMap<>(Comparator.reverseOrder());

		final Map<Integer, Long> days = new TreeMap<>();

		final Map<Usage, Integer> byUsage = new EnumMap<>(Usage.class);

		final Queue<Integer> urgent = new PriorityQueue<>();

		final Set<String> codes = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

		final Map<String, String> headers = new LinkedCaseInsensitiveMap<>();

		final NavigableSet<Line> lines = new TreeSet<>(Comparator.comparing((Line line) -> line.quantity));

		final Map<Integer, Integer> shared = new ConcurrentSkipListMap<>(Comparator.reverseOrder());

		final Set<Integer> sharedSet = new ConcurrentSkipListSet<>(Comparator.reverseOrder());

		final Map<String, Integer> recent = new LinkedHashMap<>(16, 0.75f, true) {

			@Override
			protected boolean removeEldestEntry(Map.Entry<String, Integer> eldest) {
				return size() > 2;
			}

		};

	}

	static class Ranking {

		final Set<Integer> points = new TreeSet<>(Comparator.reverseOrder());

		final String name;

		Ranking(String name) {
			this.name = name;
		}

	}

	@SuppressWarnings("serial")
	static class Page extends ArrayList<String> {

		long total;

	}

	static class Sku {

		final String code;

		public Sku(String code) {
			this.code = code;
		}

		@Override
		public String toString() {
			return "Sku(code=" + this.code + ")";
		}

	}

	static final class Code {

		@JsonValue
		final String text;

		String upperCase;

		@JsonCreator(mode = JsonCreator.Mode.DELEGATING)
		Code(String text) {
			this.text = text;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Code code && code.text.equals(this.text);
		}

		@Override
		public int hashCode() {
			return this.text.hashCode();
		}

	}

	static class Parent {

		@JsonManagedReference
		List<Child> children = new ArrayList<>();

	}

	static class Child {

		@JsonBackReference
		Parent parent;

		int age;

	}

}

package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.lang.reflect.Constructor;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.Properties;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;

import javax.xml.datatype.DatatypeFactory;
import javax.xml.datatype.XMLGregorianCalendar;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.ser.std.ToStringSerializer;

import org.springframework.beans.BeanUtils;
import org.springframework.core.OverridingClassLoader;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.ResolvableType;
import org.springframework.util.LinkedCaseInsensitiveMap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A value comes back equal, or it is refused. */
class StateValuesTests {

	static List<Object> values() {
		return List.of("", "läuft 😀", 7L, new Box(new BigDecimal("12345678901234567.890")), new Box(7L), new Box(1.5f),
				new Box(Map.of("since", Instant.EPOCH, "all", List.of(UUID.randomUUID(), Set.of('c')))),
				new Box(new TreeMap<>(Map.of("a", List.of()))), new Box(DayOfWeek.MONDAY), new Box(new Card("1")),
				new Box(ZonedDateTime.parse("2026-07-01T10:00+02:00[Europe/Paris]")), new Card("half \ud83d"),
				new Wallet(new Cash(1), List.of(new Card("1"), new Cash(2)), Optional.of(new Cash(3)), new Dog("Rex")),
				new Login("hash", "pin", "Ada", LocalDateTime.parse("2026-01-01T00:00:00.000000005"), "note"),
				new Index(Map.of(new Card("a"), 1, new Card("b"), 2), Map.of(new Id("x"), new Id("y")),
						Map.of(new Cash(1), 1), new EnumMap<>(Map.of(DayOfWeek.MONDAY, 1L)),
						EnumSet.of(DayOfWeek.FRIDAY), ZoneId.of("Europe/Paris"), Double.NaN),
				// https://github.com/hazelcast/hazelcast/issues/25545
				new Sets(Set.of("a", "b", "c"), Map.of(1L, Set.of(new Cash(1), new Card("1"))), Set.of(1, 1L, "1")),
				new Nothing(), new Dollars("a", 1));
	}

	@ParameterizedTest
	@MethodSource("values")
	void valueComesBackEqual(Object value) {
		StateValues.require(value.getClass(), "a test");
		assertThat(copy(value, value.getClass())).isEqualTo(value);
	}

	@Test
	void declaredTypeKeepsSubtypes() {
		assertThat(copy(new Cash(1), Payment.class)).isEqualTo(new Cash(1));
		Type type = new ParameterizedTypeReference<Map<String, Animal>>() {
		}.getType();
		StateValues.require(type, "a test");
		assertThat(copy(Map.of("a", new Dog("Rex")), type)).isEqualTo(Map.of("a", new Dog("Rex")));
	}

	@Test
	void fieldsCountAndNotAccessors() {
		Account account = new Account();
		account.number = "12345678";
		account.views.set(3);
		for (int i = 0; i < 100; i++) {
			account.tags.add("tag" + i);
			account.limits.put("limit" + i, i);
		}
		assertThat(copy(account, Account.class)).usingRecursiveComparison().isEqualTo(account);
		assertThat(((Price) copy(new Price(5), Price.class)).cents).isEqualTo(5);
		assertThat(((Range) copy(new Range(1, 2), Range.class)).to).isEqualTo(2);
	}

	@Test
	void objectOfTheJdkThatWouldLoseAHiddenPartIsRefused() {
		assertThat(((Rule) copy(new Rule(Pattern.compile("a"), null), Rule.class)).pattern()).hasToString("a");
		for (Rule rule : List.of(new Rule(Pattern.compile("a", Pattern.CASE_INSENSITIVE), null),
				new Rule(null, new Random(1)))) {
			assertThatIllegalArgumentException().isThrownBy(() -> copy(rule, Rule.class))
				.withMessageContaining(" changes");
		}
	}

	// https://github.com/hazelcast/hazelcast/issues/26361
	// https://github.com/hazelcast/hazelcast/issues/723
	@Test
	void classesThatAreLoadedAnewAreNotMixedUp() throws Exception {
		for (int restart = 0; restart < 2; restart++) {
			ClassLoader loader = new OverridingClassLoader(getClass().getClassLoader()) {

				@Override
				protected boolean isEligibleForOverriding(String name) {
					return name.startsWith(StateValuesTests.class.getName());
				}

			};
			Constructor<?> box = loader.loadClass(Box.class.getName()).getDeclaredConstructor(Object.class);
			Object value = BeanUtils.instantiateClass(box, BeanUtils.instantiateClass(box, "a"));
			assertThat(copy(value, value.getClass())).isEqualTo(value);
		}
	}

	@Test
	void fieldsComeAndGo() {
		assertThat(StateValues.decode(StateValues.encode(new StockOne("nails", 5, "gone"), StockOne.class),
				StockTwo.class))
			.isEqualTo(new StockTwo("nails", 5, 0, false));
		assertThatIllegalArgumentException().isThrownBy(() -> decode("{\"amount\":1.5}", StockOne.class))
			.withMessageContaining("value.amount");
	}

	@Test
	void typeMayChangeIfTheValueSurvives() {
		assertThat(convert(2, long.class)).isEqualTo(2L);
		assertThat(convert(2, double.class)).isEqualTo(2.0);
		assertThat(convert(2, String.class)).isEqualTo("2");
		assertThat(convert(0.1f, double.class)).isEqualTo(0.1);
		assertThat(convert(0.1, BigDecimal.class)).isEqualTo(new BigDecimal("0.1"));
		assertThat(convert(new BigDecimal("1.50"), double.class)).isEqualTo(1.5);
		assertThat(convert(DayOfWeek.MONDAY, String.class)).isEqualTo("MONDAY");
		assertThat(convert(new Date(0), Instant.class)).isEqualTo(Instant.EPOCH);
		assertThat(convert(new int[] { 1, 2 }, long[].class)).isEqualTo(new long[] { 1, 2 });
		assertThat(decode("[\"b\",\"a\"]", generic(TreeSet.class, String.class))).isEqualTo(Set.of("a", "b"));
		assertThat(decode("{\"1\":2}", generic(Map.class, Long.class, Long.class))).isEqualTo(Map.of(1L, 2L));
	}

	@Test
	void valueThatAnotherTypeWouldChangeIsNotRead() {
		BigDecimal exact = new BigDecimal("12345678901234567.89");
		Object[][] changes = { { exact, double.class }, { exact, Object.class }, { exact, Number.class },
				{ Long.MAX_VALUE - 1, Double.class }, { Math.PI, float.class }, { 1e300, Float.class },
				{ 1L << 40, int.class }, { 200, byte.class }, { 2, boolean.class }, { 2, DayOfWeek.class },
				{ "2", DayOfWeek.class }, { 65, char.class }, { 2, Instant.class }, { 2, ZonedDateTime.class },
				{ 2, Duration.class }, { "1700000000000", ZonedDateTime.class },
				{ new int[] { 2020, 1, 2 }, LocalDate.class }, { "007", int.class }, { "", Integer.class },
				{ "", UUID.class }, { LocalDateTime.parse("2026-01-01T10:00"), LocalDate.class },
				{ Instant.ofEpochSecond(0, 1000), Date.class },
				{ OffsetDateTime.parse("2026-01-01T10:00+02:00"), Instant.class },
				{ new double[] { Math.PI }, float[].class }, { new int[] { 2 }, boolean[].class },
				{ new Integer[] { null }, int[].class },
				{ new String[] { "a", "a" }, generic(Set.class, String.class) },
				{ new BigDecimal[] { exact }, generic(List.class, Double.class) },
				{ exact, generic(Optional.class, Double.class) } };
		for (Object[] change : changes) {
			assertThatIllegalArgumentException().as(Arrays.deepToString(change))
				.isThrownBy(() -> convert(change[0], (Type) change[1]))
				.withMessageContaining("cannot be read as")
				.withMessageNotContaining("1234567");
		}
		assertThatIllegalArgumentException().isThrownBy(() -> decode("{\"amount\":null}", StockOne.class))
			.withMessageContaining("value.amount");
		assertThatIllegalArgumentException()
			.isThrownBy(() -> decode("{\"01\":2}", generic(Map.class, Long.class, Long.class)));
		// two keys that differed only in a field that is gone
		assertThatIllegalArgumentException().isThrownBy(() -> StateValues.decode(
				StateValues.encode(Map.of(new Card("a"), 1, new Card("b"), 2),
						generic(Map.class, Card.class, Integer.class)),
				generic(Map.class, Nothing.class, Integer.class)));
	}

	@Test
	void sameTypeIsAlwaysRead() {
		for (Object value : List.of(2e23, 1e23, -0.0, Double.MIN_VALUE, Float.NEGATIVE_INFINITY, 1.0e10f, 'c',
				(byte) -1, new BigDecimal("1E+3"), Month.MARCH, Year.of(2026), YearMonth.of(2026, 1),
				Duration.ofMillis(1500), LocalDateTime.parse("2026-01-01T10:00"),
				OffsetDateTime.parse("2026-01-01T10:00+02:00"), new Date(1), new Timestamp(1), Locale.GERMANY,
				Locale.ROOT, URI.create(""), OptionalInt.of(1), new char[] { 'a' }, new double[100],
				new BigInteger("1".repeat(2000)), new long[0], new byte[][] { { 1 } })) {
			assertThat(convert(value, value.getClass())).isEqualTo(value);
		}
		for (Object key : List.of(2e23, new Date(1), Instant.EPOCH, UUID.randomUUID(), Locale.GERMANY, 'c', true)) {
			assertThat(copy(Map.of(key, 1), generic(Map.class, key.getClass(), Integer.class)))
				.isEqualTo(Map.of(key, 1));
		}
		Tree leaf = new Tree(Map.of(), Set.of());
		Tree tree = new Tree(Map.of("a", leaf), Set.of(leaf));
		assertThat(copy(tree, Tree.class)).isEqualTo(tree);
		Order order = new Order(Long.MAX_VALUE, Set.of("a", "b"), Map.of("a", 0.1, "b", 2e23));
		assertThat(copy(order, Order.class)).isEqualTo(order);
		// Jackson buffers what comes before the name of the subtype
		assertThat(decode("{\"id\":1,\"tags\":[\"a\"],\"rates\":{\"a\":0.1,\"b\":1},\"kind\":\"order\"}", Order.class))
			.isEqualTo(new Order(1, Set.of("a"), Map.of("a", 0.1, "b", 1.0)));
	}

	// https://github.com/hazelcast/hazelcast/issues/15179
	@Test
	void entryOfAMapIsAValue() {
		assertThat(copy(Map.entry("a", 1L), generic(Map.Entry.class, String.class, Long.class)))
			.isEqualTo(Map.entry("a", 1L));
	}

	// https://github.com/hazelcast/hazelcast/pull/15371
	@Test
	void queueThatWouldLoseItsCapacityIsRefused() {
		for (Object queue : List.of(new LinkedBlockingQueue<>(3), new ArrayBlockingQueue<>(3, false, List.of("a")))) {
			assertThatIllegalArgumentException().isThrownBy(() -> copy(queue, generic(queue.getClass(), String.class)))
				.withMessageContaining("loses its capacity");
		}
		assertThat(copy(new LinkedBlockingQueue<>(List.of("a")), generic(LinkedBlockingQueue.class, String.class)))
			.hasToString("[a]");
	}

	@Test
	void mutableObjectThatIsInAValueTwiceIsRefused() {
		Account account = new Account();
		AtomicLong counter = new AtomicLong();
		Parts parts = new Parts(new TreeSet<>(), List.of(), account);
		for (Object value : List.of(new Account[] { account, account }, new Parts[] { parts, parts },
				new AtomicLong[] { counter, counter })) {
			assertThatIllegalArgumentException().isThrownBy(() -> copy(value, value.getClass()))
				.withMessageContaining("is in it twice");
		}
		for (Object shared : List.of("a", new Card("1"), DayOfWeek.MONDAY, List.of(1), new Date(0),
				new ArrayList<>(List.of(1)))) {
			Box box = new Box(List.of(shared, shared));
			assertThat(copy(box, Box.class)).isEqualTo(box);
		}
		Range range = new Range(1, 2);
		assertThat((Range[]) copy(new Range[] { range, range }, Range[].class)).hasSize(2);
	}

	@Test
	void refusalNamesThePartAndNoContent() {
		SortedSet<String> reversed = new TreeSet<>(Comparator.reverseOrder());
		reversed.add("secret");
		List<Object> cycle = new ArrayList<>();
		cycle.add(cycle);
		Basket basket = new Basket();
		basket.owner = "secret";
		Map<Object, String> refused = new IdentityHashMap<>();
		refused.put(new Box(Map.of("secret", new Account())), "value.content[]");
		refused.put(new Box(Map.of(1, "secret")), "value.content changes");
		refused.put(new Box(cycle), "fails");
		refused.put(new Parts(reversed, List.of(), new Account()), "value.sorted loses its comparator");
		refused.put(new Parts(new TreeSet<>(), Set.of("secret"), new Account()), "value.any changes from");
		refused.put(new Parts(new TreeSet<>(), List.of(), new Savings()), "value.account changes from");
		refused.put(basket, "value.owner");
		refused.put("secret \ud83d", "surrogate");
		refused.forEach((value, part) -> assertThatIllegalArgumentException().as(part)
			.isThrownBy(() -> StateValues.encode(value, value.getClass()))
			.withMessageContaining(part)
			.withMessageNotContaining("secret"));
	}

	@Test
	void aTreeRoundsNoStoredDecimal() {
		assertThat(((Limits) decode("{\"extra\":[0.25]}", Limits.class)).extra).hasToString("[0.25]");
		assertThatIllegalArgumentException()
			.isThrownBy(() -> decode("{\"extra\":[0.12345678901234567890]}", Limits.class));
	}

	@Test
	void aComparatorKeepsItsSettings() {
		assertThat(StateValues.encode(new Ranking(), Ranking.class)).isNotEmpty();
		assertThatIllegalArgumentException().isThrownBy(() -> StateValues.encode(new Ranking(-1), Ranking.class))
			.withMessageContaining("loses its comparator");
	}

	@Test
	void nameOfAClassCreatesOnlyData() {
		assertThat(decode("{\"content\":[\"java.net.URI\",\"http://a\"]}", Box.class)).isNotNull();
		for (String content : List.of("[\"java.net.URL\",\"http://a\"]", "[\"[Ljava.net.URL;\",[\"http://a\"]]",
				"[\"java.util.ArrayList<java.net.URL>\",[\"http://a\"]]", "[\"" + Account.class.getName() + "\",{}]")) {
			assertThatIllegalArgumentException().isThrownBy(() -> decode("{\"content\":" + content + "}", Box.class));
		}
	}

	@Test
	void typeThatCanNeverWorkIsRefused() {
		for (Type type : List.of(InputStream.class, Inner.class, new ParameterizedTypeReference<List<Runnable>>() {
		}.getType())) {
			assertThatIllegalStateException().as(type.getTypeName())
				.isThrownBy(() -> StateValues.require(type, "state 'carts'"))
				.withMessageContainingAll("state 'carts'", "Use records");
		}
		List.of(Payment.class, Object.class, Account.class, Price.class, Range.class, Id.class, Instant.class,
				int[].class)
			.forEach((type) -> StateValues.require(type, "a test"));
	}

	@Test
	@SuppressWarnings("serial")
	void collectionThatWouldBehaveDifferentlyIsRefused() {
		Properties defaults = new Properties();
		defaults.put("a", "b");
		Map<String, String> bounded = new LinkedHashMap<>() {
			@Override
			protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
				return size() > 2;
			}
		};
		for (Object map : List.of(new TreeMap<>(String.CASE_INSENSITIVE_ORDER), new Properties(defaults),
				new LinkedCaseInsensitiveMap<>(), new LinkedHashMap<>(4, 1, true), bounded, new IdentityHashMap<>(),
				new WeakHashMap<>(), Collections.unmodifiableMap(new TreeMap<>(String.CASE_INSENSITIVE_ORDER)))) {
			assertThatIllegalArgumentException()
				.isThrownBy(() -> copy(map, generic(Map.class, String.class, String.class)));
		}
		assertThatIllegalArgumentException()
			.isThrownBy(() -> copy(new PriorityQueue<>(List.of(3, 1, 2)), generic(Queue.class, Integer.class)));
		assertThatIllegalArgumentException().isThrownBy(() -> copy(Set.of(new TreeSet<>(String.CASE_INSENSITIVE_ORDER)),
				generic(Set.class, generic(Set.class, String.class))));
		assertThatIllegalArgumentException().isThrownBy(() -> copy(new ArrayBlockingQueue<>(2), Queue.class))
			.withMessageContaining("loses its capacity");
		assertThatIllegalArgumentException().isThrownBy(() -> copy(new LinkedHashMap<>(), HashMap.class))
			.withMessageContaining("loses its order");
		GiftBasket gift = new GiftBasket();
		gift.owner = "ada";
		assertThatIllegalArgumentException().isThrownBy(() -> copy(gift, GiftBasket.class))
			.withMessageContaining("value.owner");
	}

	@Test
	void stateThatFieldsAndEqualsDoNotShowIsNotLost() {
		Packed packed = new Packed();
		packed.content = 1;
		Map.of(Packed.class, packed, ByteBuffer.class, ByteBuffer.allocate(8).putInt(1), Exception.class,
				new Exception(new IOException()), XMLGregorianCalendar.class,
				DatatypeFactory.newDefaultInstance().newXMLGregorianCalendar("2026-01-01T10:00:00+02:00"))
			.forEach((type, value) -> assertThatIllegalArgumentException().as(type.getName())
				.isThrownBy(() -> copy(value, type)));
	}

	@Test
	void contentOfAReferenceIsCheckedAsAnyPart() {
		Type type = generic(AtomicReference.class, Account.class);
		Account account = new Account();
		assertThat(copy(new AtomicReference<>(account), type)).isNotNull();
		assertThatIllegalArgumentException().isThrownBy(() -> copy(new AtomicReference<>(new Savings()), type));
		assertThatIllegalArgumentException()
			.isThrownBy(
					() -> copy(Map.entry("a", List.of(new AtomicReference<>(account), new AtomicReference<>(account))),
							generic(Map.Entry.class, String.class, generic(List.class, type))))
			.withMessageContaining("is in it twice");
	}

	@Test
	void dayIsStoredWithoutATimeZone() {
		assertThat(StateValues.encode(java.sql.Date.valueOf("2024-03-01"), java.sql.Date.class)).asString()
			.isEqualTo("\"2024-03-01\"");
	}

	@Test
	void entryKnowsHowItWasEncoded() {
		byte[] day = StateValues.encodeEntry(DayOfWeek.MONDAY, DayOfWeek.class);
		assertThat(StateValues.decodeEntry(day, String.class)).isEqualTo("MONDAY");
		assertThat(StateValues.decodeEntry(StateValues.encodeEntry("MONDAY", String.class), DayOfWeek.class))
			.isEqualTo(DayOfWeek.MONDAY);
		assertThatIllegalArgumentException().isThrownBy(() -> StateValues.decodeEntry(day, byte[].class));
		assertThatIllegalArgumentException().isThrownBy(
				() -> StateValues.decodeEntry(StateValues.encodeEntry(new byte[] { -1 }, byte[].class), String.class));
	}

	// https://github.com/akka/akka-core/issues/27283
	@Test
	void singletonIsRefused() {
		assertThatIllegalArgumentException().isThrownBy(() -> copy(Closed.INSTANCE, Closed.class))
			.withMessageContaining("is a constant");
	}

	@Test
	void newFieldKeepsItsInitializer() {
		assertThat(((Limits) decode("{\"min\":1}", Limits.class)).max).isEqualTo(5);
	}

	@Test
	void valueWithANewOptionalCanBeWrittenAgain() {
		assertThat(((Limits) copy(decode("{}", Limits.class), Limits.class)).note).isNull();
	}

	// https://github.com/akkadotnet/akka.net/issues/5300
	@Test
	void exceptionWhoseSuppressedOneWouldChangeIsRefused() {
		RuntimeException failure = new RuntimeException("a");
		failure.addSuppressed(new IllegalStateException("b"));
		assertThatIllegalArgumentException().isThrownBy(() -> copy(failure, RuntimeException.class));
	}

	@Test
	void collectionMayChangeWhileItIsWritten() {
		for (Collection<Intruder> all : List.<Collection<Intruder>>of(new CopyOnWriteArraySet<>(),
				new LinkedBlockingQueue<>(), Collections.newSetFromMap(new ConcurrentHashMap<>()),
				Collections.synchronizedList(new ArrayList<>()))) {
			all.add(new Intruder(all::clear));
			assertThat((Collection<?>) copy(all,
					generic((all instanceof Set) ? Set.class : Collection.class, Intruder.class)))
				.hasSize(1);
			assertThat(all).isEmpty();
		}
		Map<String, Intruder> map = new ConcurrentHashMap<>();
		for (Object view : List.of(map, Collections.unmodifiableMap(map))) {
			map.put("a", new Intruder(map::clear));
			assertThat((Map<?, ?>) copy(view, generic(ConcurrentHashMap.class, String.class, Intruder.class)))
				.hasSize(1);
		}
	}

	@Test
	void noCollectionMergesItsElements() {
		Set<Card> same = Collections.newSetFromMap(new IdentityHashMap<>());
		Collections.addAll(same, new Card("a"), new Card("a"));
		assertThatIllegalArgumentException().isThrownBy(() -> copy(same, generic(Set.class, Card.class)));
		assertThat(decode("[1,2]", Numbers.class)).isEqualTo(Set.of(1, 2));
		assertThatIllegalArgumentException().isThrownBy(() -> decode("[1,1]", Numbers.class));
		byte[] stored = StateValues.encode(Map.of(new Card("a"), 1, new Card("b"), 2),
				generic(Map.class, Card.class, Integer.class));
		assertThatIllegalArgumentException().isThrownBy(() -> StateValues.decode(stored, Counts.class));
	}

	@Test
	void stateThatIsInheritedFromTheJdkIsNotLost() {
		Sum sum = new Sum();
		sum.update(1);
		assertThatIllegalArgumentException().isThrownBy(() -> copy(sum, Sum.class));
	}

	private static Object copy(Object value, Type type) {
		return StateValues.decode(StateValues.encode(value, type), type);
	}

	/** Reads a field that an earlier release has written with the type of its value. */
	private static Object convert(Object value, Type type) {
		byte[] stored = StateValues.encode(new Field<>(value), generic(Field.class, value.getClass()));
		return ((Field<?>) StateValues.decode(stored, generic(Field.class, type))).content();
	}

	private static Type generic(Class<?> type, Type... arguments) {
		return ResolvableType
			.forClassWithGenerics(type,
					Stream.of(arguments).map(ResolvableType::forType).toArray(ResolvableType[]::new))
			.getType();
	}

	private static Object decode(String json, Type type) {
		return StateValues.decode(json.getBytes(StandardCharsets.UTF_8), type);
	}

	@SuppressWarnings("serial")
	static final class Ranking extends TreeSet<Integer> {

		Ranking() {
			this(1);
		}

		Ranking(int sign) {
			super(new Direction(sign));
		}

	}

	record Direction(int sign) implements Comparator<Integer> {

		@Override
		public int compare(Integer first, Integer second) {
			return this.sign * first.compareTo(second);
		}

	}

	/** Acts as another thread would while it is written. */
	static final class Intruder {

		private transient Runnable action;

		Intruder(Runnable action) {
			this.action = action;
		}

		@JsonCreator(mode = JsonCreator.Mode.DELEGATING)
		static Intruder of(String text) {
			return new Intruder(null);
		}

		@JsonValue
		String text() {
			this.action.run();
			return "a";
		}

	}

	@SuppressWarnings("serial")
	static class Numbers extends HashSet<Integer> {

	}

	@SuppressWarnings("serial")
	static class Counts extends HashMap<Nothing, Integer> {

	}

	static class Sum extends CRC32 {

	}

	record Box(Object content) {
	}

	record Field<T>(T content) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
	@JsonTypeName("order")
	record Order(@JsonSerialize(using = ToStringSerializer.class) long id, Set<String> tags,
			Map<String, Double> rates) {
	}

	record Tree(Map<String, Tree> named, Set<Tree> others) {
	}

	record Dollars(String $ref, int in$cents) {
	}

	/** As the multimaps of Guava. */
	@SuppressWarnings("serial")
	static class Packed implements Serializable {

		transient int content;

		private void writeObject(ObjectOutputStream target) throws IOException {
			target.writeInt(this.content);
		}

	}

	record Nothing() {
	}

	sealed interface Payment {

	}

	record Card(String number) implements Payment {
	}

	record Cash(long cents) implements Payment {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
	@JsonSubTypes(@JsonSubTypes.Type(value = Dog.class, name = "dog"))
	interface Animal {

	}

	record Dog(String name) implements Animal {
	}

	record Wallet(Payment first, List<Payment> all, Optional<Payment> last, Animal owner) {
	}

	@JsonIgnoreProperties("note")
	record Login(@JsonIgnore String hash, @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) String pin,
			@JsonProperty("user_name") String name, @JsonFormat(pattern = "yyyy") LocalDateTime seen, String note) {

		@JsonProperty
		public boolean isValid() {
			throw new IllegalStateException("only for the web");
		}

	}

	record Id(@JsonValue String text) {
	}

	record Index(Map<Card, Integer> cards, Map<Id, Id> ids, Map<Payment, Integer> payments, Map<DayOfWeek, Long> days,
			EnumSet<DayOfWeek> open, ZoneId zone, double rate) {
	}

	record StockOne(String article, int amount, String note) {
	}

	record StockTwo(@JsonAlias("article") String name, int amount, int reserved, boolean sold) {
	}

	record Sets(Set<String> tags, Map<Long, Set<Payment>> payments, Set<Object> any) {

	}

	record Parts(SortedSet<String> sorted, Collection<String> any, Account account) {
	}

	static class Account {

		private String number = "";

		private final AtomicLong views = new AtomicLong();

		private final HashSet<String> tags = new HashSet<>(4096);

		private final HashMap<String, Integer> limits = new HashMap<>(4096);

		public String getNumber() {
			return "****";
		}

		public void setNumber(String number) {
			throw new IllegalStateException("only for the web");
		}

	}

	static class Savings extends Account {

	}

	@SuppressWarnings("serial")
	static class Basket extends ArrayList<String> {

		String owner = "";

	}

	@SuppressWarnings("serial")
	static class GiftBasket extends Basket {

	}

	static final class Closed {

		static final Closed INSTANCE = new Closed();

		private Closed() {
		}

	}

	public static class Limits {

		Optional<String> note;

		OptionalInt step;

		OptionalDouble rate;

		AtomicReference<String> last;

		JsonNode extra;

		int min;

		int max = 5;

		public Limits() {
		}

		public Limits(int min, int max) {
			this.min = min;
			this.max = max;
		}

	}

	static final class Price {

		final long cents;

		@JsonCreator
		Price(@JsonProperty("cents") long amount) {
			this.cents = amount;
		}

	}

	record Rule(Pattern pattern, Random random) {
	}

	static final class Range {

		final int from;

		final int to;

		Range(int from, int to) {
			this.from = from;
			this.to = to;
		}

	}

	class Inner {

		int count = StateValuesTests.this.hashCode();

	}

}

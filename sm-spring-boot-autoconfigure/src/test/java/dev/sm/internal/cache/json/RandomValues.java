package dev.sm.internal.cache.json;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import kotlin.collections.CollectionsKt;
import org.jspecify.annotations.Nullable;

import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;
import org.springframework.util.LinkedCaseInsensitiveMap;

/**
 * Values of the kinds that applications cache, made at random.
 */
final class RandomValues {

	enum Size {

		SMALL, LARGE

	}

	enum Operator {

		PLUS("+") {
			@Override
			int apply(int a, int b) {
				return a + b;
			}
		},
		MINUS("-") {
			@Override
			int apply(int a, int b) {
				return a - b;
			}
		};

		private final String sign;

		Operator(String sign) {
			this.sign = sign;
		}

		abstract int apply(int a, int b);

		@Override
		public String toString() {
			return this.sign;
		}

	}

	record Point(int x, long y) {

	}

	record Money(BigDecimal amount, Currency currency) {

	}

	record Box<T>(@Nullable T value, List<T> more, Map<T, Point> named) {

	}

	record Times(OffsetDateTime offset, ZonedDateTime zoned, Instant instant, LocalDateTime local,
			@JsonFormat(pattern = "yyyy-MM-dd") Date day, @JsonInclude(JsonInclude.Include.NON_EMPTY) Duration took) {

	}

	record Maps(Map<Long, String> byId, Map<Operator, Shape> byOperator, Map<Point, Double> byPoint,
			Map<OffsetDateTime, Integer> byTime, Map<LocalDate, Optional<Money>> byDay) {

	}

	sealed interface Shape permits Circle, Square, Group {

	}

	record Circle(double radius) implements Shape {

	}

	record Square(float side, @Nullable Size size) implements Shape {

	}

	record Group(List<Shape> shapes, Shape @Nullable [] others) implements Shape {

		@Override
		public boolean equals(@Nullable Object other) {
			return other instanceof Group group && this.shapes.equals(group.shapes)
					&& Arrays.equals(this.others, group.others);
		}

		@Override
		public int hashCode() {
			return this.shapes.hashCode();
		}

	}

	static class Animal {

		private @Nullable String name;

		@JsonProperty(access = JsonProperty.Access.READ_ONLY)
		private long id;

		@JsonInclude(JsonInclude.Include.NON_DEFAULT)
		private List<Object> toys = new ArrayList<>(List.of("ball"));

		public @Nullable String getName() {
			return this.name;
		}

		public void setName(@Nullable String name) {
			this.name = name;
		}

		public long getId() {
			return this.id;
		}

		public void setId(long id) {
			this.id = id;
		}

		public List<Object> getToys() {
			return this.toys;
		}

		public void setToys(List<Object> toys) {
			this.toys = toys;
		}

		@Override
		public boolean equals(@Nullable Object other) {
			return other != null && other.getClass() == getClass() && Objects.equals(((Animal) other).name, this.name)
					&& ((Animal) other).id == this.id && ((Animal) other).toys.equals(this.toys);
		}

		@Override
		public int hashCode() {
			return Objects.hash(this.name, this.id);
		}

	}

	static class Dog extends Animal {

		private boolean isLoud;

		public boolean isLoud() {
			return this.isLoud;
		}

		public void setLoud(boolean loud) {
			this.isLoud = loud;
		}

		@Override
		public boolean equals(@Nullable Object other) {
			return super.equals(other) && ((Dog) Objects.requireNonNull(other)).isLoud == this.isLoud;
		}

		@Override
		public int hashCode() {
			return super.hashCode();
		}

	}

	private static final List<ZoneId> ZONES = List.of(ZoneId.of("Europe/Paris"), ZoneId.of("UTC"), ZoneId.of("Z"),
			ZoneId.of("America/St_Johns"), ZoneId.of("GMT+2"), ZoneOffset.ofHoursMinutes(5, 45), ZoneOffset.UTC);

	private final Random random;

	private int depth;

	private final List<Supplier<Object>> keys;

	private final List<Supplier<Object>> leaves;

	private final List<Supplier<Object>> others;

	RandomValues(long seed) {
		this.random = new Random(seed);
		this.keys = List.of(this::text, this.random::nextInt, this.random::nextLong, this.random::nextBoolean,
				() -> new UUID(this.random.nextLong(), this.random.nextLong()), () -> any(Size.values()),
				() -> any(Operator.values()), () -> (char) ('a' + this.random.nextInt(26)), this::offset, this::zoned,
				this::instant, () -> offset().toLocalDate(), () -> offset().toLocalDateTime(),
				() -> offset().toLocalTime(), () -> offset().toOffsetTime(), () -> YearMonth.from(offset()),
				() -> MonthDay.from(offset()), () -> Year.of(2000 + this.random.nextInt(50)),
				() -> any(DayOfWeek.values()), () -> any(ZONES.toArray()),
				() -> Duration.ofNanos(this.random.nextLong()),
				() -> Period.of(this.random.nextInt(9), this.random.nextInt(20), this.random.nextInt(40)), this::date,
				this::money, this::point, () -> List.of(point(), text()), () -> (short) this.random.nextInt(),
				() -> (byte) this.random.nextInt(), () -> new BigInteger(100, this.random), this::decimal,
				() -> any(Locale.GERMANY, Locale.ROOT, Locale.forLanguageTag("zh-Hant-TW"), Locale.ENGLISH),
				() -> Currency.getInstance("EUR"));
		this.leaves = List.of(this.random::nextDouble, this.random::nextFloat,
				() -> any(Double.NaN, Double.NEGATIVE_INFINITY, -0.0, Float.NaN, Double.MIN_VALUE),
				() -> new Circle(this.random.nextGaussian()), () -> new Square(this.random.nextFloat(), size()),
				this::times, this::animal);
		this.others = List.of(() -> list(this::value), () -> new HashSet<>(list(this::key)),
				() -> new LinkedList<>(list(this::value)), () -> List.copyOf(list(this::value)),
				() -> Set.copyOf(list(this::key)), () -> Map.copyOf(map(this::key)),
				() -> Collections.unmodifiableMap(map(this::key)),
				() -> Collections.unmodifiableList(list(this::value)), () -> Collections.singletonList(value()),
				() -> Collections.emptyMap(), () -> Collections.emptySet(), () -> Arrays.asList(value(), null),
				() -> part(list(this::value)), () -> map(this::key).keySet(),
				() -> new ArrayList<>(map(this::key).values()), () -> new LinkedHashMap<>(map(this::key)),
				() -> new TreeMap<>(
						IntStream.range(0, 3).boxed().collect(Collectors.toMap(Function.identity(), (i) -> value()))),
				() -> new TreeSet<>(Set.of(text(), text() + "1")), () -> new ConcurrentHashMap<>(map(this::key)),
				() -> new CopyOnWriteArrayList<>(list(this::value)), () -> Optional.of(value()), Optional::empty,
				() -> EnumSet.copyOf(Set.of(size())), () -> EnumSet.noneOf(Size.class),
				() -> EnumSet.allOf(Operator.class), () -> new EnumMap<>(Map.of(size(), value())),
				() -> new EnumMap<>(Size.class), () -> new EnumMap<>(Map.of(any(Operator.values()), value())),
				() -> Stream.of(text(), text()).toList(), () -> list(this::value).toArray(),
				() -> new Point[] { point(), point() }, () -> new long[] { this.random.nextLong() },
				() -> new double[] { this.random.nextGaussian(), Double.NaN }, () -> new byte[] { 1, -1 },
				() -> new String[][] { { text() }, {} }, () -> new char[] { 'x', 'y' },
				() -> new Shape[] { shape(), shape() }, () -> new Size[] { size() }, this::shape, this::maps,
				() -> new Box<>(value(), list(this::value), new HashMap<>()),
				() -> new Box<>(point(), List.of(point()), Map.of(point(), point())), () -> Map.of(text(), value()),
				() -> new PageImpl<>(list(this::value)),
				() -> new PageImpl<>(list(this::value), PageRequest.of(this.random.nextInt(3), 2, sort()), 1000),
				() -> new PageImpl<>(list(this::value), Pageable.unpaged(sort()), 1000), this::row,
				() -> BitSet.valueOf(new long[] { this.random.nextLong() }), CollectionsKt::emptyList,
				() -> new PriorityQueue<>(List.of(text(), text())),
				() -> Stream.of(1L, 2L, 3L).collect(Collectors.groupingBy((number) -> number % 2 == 0)));
	}

	Object value() {
		int kind = this.random.nextInt(10);
		if (kind < 3) {
			return key();
		}
		if (kind < 5 || this.depth > 3) {
			return any(this.leaves.toArray(Supplier[]::new)).get();
		}
		this.depth++;
		try {
			return any(this.others.toArray(Supplier[]::new)).get();
		}
		finally {
			this.depth--;
		}
	}

	private Object key() {
		return any(this.keys.toArray(Supplier[]::new)).get();
	}

	@SafeVarargs
	private <T> T any(T... values) {
		return values[this.random.nextInt(values.length)];
	}

	private String text() {
		return any("", "a", "@json:", "@class", "ü €", "\"\\\n", "7", "[]", "null", "java.lang.Long")
				+ Integer.toString(this.random.nextInt(99), 36);
	}

	private Instant instant() {
		return Instant.ofEpochSecond(this.random.nextLong(-4_000_000_000L, 9_000_000_000L),
				this.random.nextInt(1_000_000_000));
	}

	private OffsetDateTime offset() {
		return instant().atOffset(ZoneOffset.ofTotalSeconds(900 * this.random.nextInt(-40, 50)));
	}

	private ZonedDateTime zoned() {
		return instant().atZone(any(ZONES.toArray(ZoneId[]::new)));
	}

	private Date date() {
		return Date.from(instant());
	}

	private BigDecimal decimal() {
		return new BigDecimal(new BigInteger(70, this.random), this.random.nextInt(-5, 30));
	}

	private Money money() {
		return new Money(decimal(), Currency.getInstance(any("EUR", "JPY")));
	}

	private Point point() {
		return new Point(this.random.nextInt(5), this.random.nextLong());
	}

	private Size size() {
		return any(Size.values());
	}

	private Times times() {
		return new Times(offset(), zoned(), instant(), offset().toLocalDateTime(), date(),
				Duration.ofMillis(this.random.nextInt(2)));
	}

	private Shape shape() {
		return any(new Circle(1), new Square(2, null), new Group(List.of(new Circle(this.random.nextFloat())), null),
				new Group(List.of(), new Shape[] { new Square(1, size()) }));
	}

	private Sort sort() {
		return any(Sort.unsorted(), Sort.by("a", "b"), Sort.by(Sort.Order.desc("c").ignoreCase().nullsLast()));
	}

	/** As {@code JdbcTemplate} reads it. */
	private Map<String, Object> row() {
		Map<String, Object> row = new LinkedCaseInsensitiveMap<>();
		row.put("ID", this.random.nextLong());
		row.put("AT", Timestamp.from(instant()));
		row.put("DAY", new java.sql.Date(this.random.nextInt()));
		row.put("TIME", new Time(this.random.nextInt()));
		row.put("NOTE", null);
		row.put("LINK", URI.create("http://localhost/" + this.random.nextInt()));
		return row;
	}

	private Animal animal() {
		Animal animal = this.random.nextBoolean() ? new Dog() : new Animal();
		animal.setId(this.random.nextInt(3));
		animal.setName(any(null, text()));
		animal.setToys(any(new ArrayList<>(), new ArrayList<>(List.of(point(), 1L, size())), animal.getToys()));
		if (animal instanceof Dog dog) {
			dog.setLoud(this.random.nextBoolean());
		}
		return animal;
	}

	private Maps maps() {
		return new Maps(Map.of(this.random.nextLong(), text()), Map.of(any(Operator.values()), shape()),
				Map.of(point(), 1.5), Map.of(offset(), 1),
				Map.of(offset().toLocalDate(), Optional.of(money()), LocalDate.MAX, Optional.empty()));
	}

	private List<Object> list(Supplier<Object> elements) {
		return Stream.generate(elements).limit(this.random.nextInt(4)).collect(Collectors.toCollection(ArrayList::new));
	}

	private Collection<Object> part(List<Object> list) {
		return list.subList(0, (list.size() + 1) / 2);
	}

	private Map<Object, Object> map(Supplier<Object> names) {
		Map<Object, Object> map = new HashMap<>();
		list(names).forEach((key) -> map.put(key, value()));
		return map;
	}

	Object queue() {
		return new ArrayDeque<>(list(this::key));
	}

	LocalTime time() {
		return offset().toLocalTime();
	}

}

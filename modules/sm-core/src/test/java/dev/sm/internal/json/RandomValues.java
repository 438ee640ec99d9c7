package dev.sm.internal.json;

import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Generates values of the types that the manual allows, from a seed. */
final class RandomValues {

	private final Random random;

	private final Map<Class<?>, Supplier<Object>> scalars = new HashMap<>();

	RandomValues(long seed) {
		Random random = new Random(seed);
		this.random = random;
		this.scalars.put(Boolean.class, random::nextBoolean);
		this.scalars.put(Byte.class, () -> (byte) random.nextInt());
		this.scalars.put(Character.class, () -> (char) random.nextInt());
		this.scalars.put(Integer.class, () -> pick(0, random.nextInt()));
		this.scalars.put(Long.class, () -> pick(0L, 1L, random.nextLong()));
		this.scalars.put(Float.class, () -> pick(Float.NaN, -0.0f, random.nextFloat()));
		this.scalars.put(Double.class, () -> pick(-0.0, Double.POSITIVE_INFINITY, random.nextGaussian() * 1e30));
		this.scalars.put(String.class, () -> pick("", " null ", "ü\"\\\n😀", "text " + random.nextInt()));
		this.scalars.put(BigInteger.class, () -> new BigInteger(100, random));
		this.scalars.put(BigDecimal.class,
				() -> BigDecimal.valueOf(random.nextInt(1000) * 10L, random.nextInt(-3, 30)));
		this.scalars.put(UUID.class, () -> new UUID(random.nextLong(), random.nextLong()));
		this.scalars.put(URI.class, () -> URI.create("https://example.com/" + random.nextInt()));
		this.scalars.put(Locale.class, () -> pick(Locale.ROOT, Locale.GERMANY, Locale.forLanguageTag("zh-Hant-TW")));
		this.scalars.put(Currency.class, () -> Currency.getInstance(pick("EUR", "JPY")));
		this.scalars.put(Date.class, () -> Date.from(time().toInstant()));
		this.scalars.put(Instant.class, () -> time().toInstant());
		this.scalars.put(LocalDate.class, () -> time().toLocalDate());
		this.scalars.put(LocalTime.class, () -> time().toLocalTime());
		this.scalars.put(LocalDateTime.class, () -> time().toLocalDateTime());
		this.scalars.put(OffsetDateTime.class, () -> time().toOffsetDateTime());
		this.scalars.put(ZonedDateTime.class, this::time);
		this.scalars.put(ZoneId.class, () -> time().getZone());
		this.scalars.put(YearMonth.class, () -> YearMonth.from(time()));
		this.scalars.put(Duration.class, () -> Duration.ofNanos(random.nextLong()));
		this.scalars.put(Period.class, () -> Period.ofDays(random.nextInt()));
		this.scalars.put(Object.class, () -> pick(1L, 2.5f, "a", List.of(time()), Map.of(1, Set.of(2))));
	}

	Object next(ResolvableType type) {
		Class<?> raw = ClassUtils.resolvePrimitiveIfNecessary(type.toClass());
		if (this.scalars.containsKey(raw)) {
			return this.scalars.get(raw).get();
		}
		if (raw.isEnum()) {
			return pick(raw.getEnumConstants());
		}
		if (raw.isSealed()) {
			return next(ResolvableType.forClass(pick(raw.getPermittedSubclasses())));
		}
		if (raw.isArray()) {
			List<Object> elements = elements(type.getComponentType());
			Object array = Array.newInstance(raw.getComponentType(), elements.size());
			IntStream.range(0, elements.size()).forEach((i) -> Array.set(array, i, elements.get(i)));
			return array;
		}
		if (raw == Optional.class) {
			return elements(type.getGeneric(0)).stream().findFirst();
		}
		if (raw == List.class) {
			List<Object> all = elements(type.getGeneric(0));
			return pick(all, new CopyOnWriteArrayList<>(all), List.copyOf(all), Collections.unmodifiableList(all));
		}
		if (raw == Set.class) {
			List<Object> all = elements(type.getGeneric(0));
			return pick(new HashSet<>(all), new LinkedHashSet<>(all), Set.copyOf(all));
		}
		return Map.class.isAssignableFrom(raw) ? map(type) : object(type);
	}

	private Object map(ResolvableType type) {
		Map<Object, Object> map = new LinkedHashMap<>();
		elements(type.getGeneric(0)).forEach((key) -> map.put(key, next(type.getGeneric(1))));
		return (type.toClass() == SortedMap.class) ? new TreeMap<>(map)
				: pick(map, new HashMap<>(map), Map.copyOf(map), new ConcurrentHashMap<>(map));
	}

	/** Calls the shortest constructor, and fills the fields if that has no parameters. */
	private Object object(ResolvableType type) {
		Constructor<?> constructor = Stream.of(type.toClass().getDeclaredConstructors())
			.filter((each) -> !each.isSynthetic())
			.min(Comparator.comparing(Constructor::getParameterCount))
			.orElseThrow();
		Object[] arguments = Stream.of(constructor.getGenericParameterTypes())
			.map((parameter) -> next(ResolvableType.forType(parameter, type)))
			.toArray();
		try {
			ReflectionUtils.makeAccessible(constructor);
			Object object = constructor.newInstance(arguments);
			ReflectionUtils.doWithFields(type.toClass(), (field) -> {
				ReflectionUtils.makeAccessible(field);
				field.set(object, next(ResolvableType.forField(field, type)));
			}, (field) -> arguments.length == 0
					&& (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
			return object;
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private List<Object> elements(ResolvableType type) {
		return new ArrayList<>(Stream.generate(() -> next(type)).limit(this.random.nextInt(4)).toList());
	}

	private ZonedDateTime time() {
		return Instant
			.ofEpochSecond(this.random.nextInt(0, Integer.MAX_VALUE), pick(0, this.random.nextInt(1_000_000_000)))
			.atZone(pick(ZoneOffset.UTC, ZoneId.of("UTC"), ZoneId.of("Europe/Berlin"),
					ZoneOffset.ofHoursMinutes(5, 30)));
	}

	@SafeVarargs
	private <T> T pick(T... choices) {
		return choices[this.random.nextInt(choices.length)];
	}

}

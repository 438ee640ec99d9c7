package dev.sm.internal.message;

import java.io.Serializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.sm.internal.json.ValueCodec;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;
import jakarta.persistence.Entity;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.annotation.JsonDeserialize;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEvent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** Each verdict on a class is compared with what Jackson does to one of its objects. */
@SuppressWarnings({ "serial", "unused" })
class ReadabilityCheckTests {

	private static final ValueMapper MAPPER = new ValueMapper(ValueMapper.builder().build());

	static Stream<Arguments> unreadable() {
		Flat flat = new Flat(1);
		return Stream.of(
				Arguments.of(new WithSource("service", 7), "extends org.springframework.context.ApplicationEvent"),
				Arguments.of(new OnlySource(flat), "Remove that superclass"),
				Arguments.of(new Sold(flat), "Sold.tariff has the abstract type"),
				Arguments.of(new Deep(Map.of("a", List.of(new Sold(flat)))), "Deep.sales[][].tariff"),
				Arguments.of(new Maybe(Optional.of(flat)), "Maybe.tariff"),
				Arguments.of(new Boxed(new Box<>(flat)), "Boxed.box.content"),
				Arguments.of(new OtherParameterName(7), "no constructor"),
				Arguments.of(new TwoConstructors(1, 2), "no constructor"),
				Arguments.of(new KeyedByRecord(Map.of(flat, 1)), "Flat"));
	}

	@ParameterizedTest
	@MethodSource("unreadable")
	void refusalNamesTheFieldOrSuperclass(Object event, String text) {
		assertThatIllegalArgumentException().isThrownBy(() -> copy(event));
		assertThatIllegalStateException().isThrownBy(() -> ReadabilityCheck.check(MAPPER, event.getClass(), "It"))
			.withMessageContaining(text);
	}

	static Stream<Object> readable() {
		Flat flat = new Flat(1);
		return Stream.of("text", new OwnSource(flat), new FormerEvent(flat, 7), new Tree(List.of(new Tree(List.of()))),
				new Usual(1, "a", "b", "c", Instant.EPOCH, ZoneId.of("UTC"), Set.of(UUID.randomUUID()), Locale.ROOT,
						MAPPER.mapper().createObjectNode(), new Price(BigDecimal.ONE)),
				new Annotated(null, flat, List.of(flat), flat, List.of(flat), Optional.of(new Parcel(1))),
				new IgnoredByName(1, null), new IgnoredByOwner(new Sold(null)), new Marker());
	}

	@ParameterizedTest
	@MethodSource("readable")
	void classThatJacksonCanReadPasses(Object event) {
		assertThat(copy(event)).hasSameClassAs(event);
		assertThatNoException().isThrownBy(() -> ReadabilityCheck.check(MAPPER, event.getClass(), "It"));
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void transientFieldIsReportedUnlessItIsIgnored(CapturedOutput log) {
		ReadabilityCheck.check(MAPPER, FormerEvent.class, "It");
		ReadabilityCheck.check(MAPPER, OwnSource.class, "It");
		assertThat(log.getAll()).containsOnlyOnce("transient field").contains("FormerEvent.content");
	}

	@Test
	void constructorThatThrowsIsNamed() {
		assertThatIllegalArgumentException().isThrownBy(() -> copy(new WithSource("service", 7)))
			.withMessageContaining("in its constructor");
	}

	@ParameterizedTest
	@ValueSource(classes = { User.class, Joined.class, UserEvent.class, Team.class, Invited.class })
	void eventThatIsOrHoldsAnEntityIsRefused(Class<?> event) {
		assertThatIllegalStateException().isThrownBy(() -> ReadabilityCheck.check(MAPPER, event, "It"))
			.withMessageContaining("is an entity. Publish its id");
	}

	private static Object copy(Object event) {
		return new ValueCodec(MAPPER, event.getClass(), Usage.REQUEST, "It").copy(event).value();
	}

	interface Tariff {

	}

	record Flat(int cents) implements Tariff {
	}

	record Sold(Tariff tariff) {
	}

	record Deep(Map<String, List<Sold>> sales) {
	}

	record Maybe(Optional<Tariff> tariff) {
	}

	record Box<T>(T content) {
	}

	record Boxed(Box<Tariff> box) {
	}

	record KeyedByRecord(Map<Flat, Integer> counts) {
	}

	record Tree(List<Tree> children) {
	}

	record Marker() {
	}

	record Price(@JsonValue BigDecimal amount) {
	}

	record Usual(Number number, CharSequence text, Serializable id, Object any, Instant time, ZoneId zone,
			Set<UUID> ids, Locale locale, JsonNode json, Price price) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface Shipment {

	}

	record Parcel(int id) implements Shipment {
	}

	record Annotated(@JsonIgnore Tariff ignored, @JsonDeserialize(as = Flat.class) Tariff narrowed,
			@JsonDeserialize(contentAs = Flat.class) List<Tariff> allNarrowed,
			@JsonTypeInfo(use = JsonTypeInfo.Id.NAME) @JsonSubTypes(@JsonSubTypes.Type(Flat.class)) Tariff typed,
			@JsonTypeInfo(
					use = JsonTypeInfo.Id.NAME) @JsonSubTypes(@JsonSubTypes.Type(Flat.class)) List<Tariff> allTyped,
			Optional<Shipment> shipment) {
	}

	@JsonIgnoreProperties("tariff")
	record IgnoredByName(int id, Tariff tariff) {
	}

	record IgnoredByOwner(@JsonIgnoreProperties("tariff") Sold sold) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface UserEvent {

	}

	record Joined(User user) implements UserEvent {
	}

	@Entity
	static final class User implements Person {

		String name;

	}

	record Team(List<User> members) {
	}

	record Invited(Person person) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface Person {

	}

	static class WithSource extends ApplicationEvent {

		final long id;

		WithSource(Object source, long id) {
			super(source);
			this.id = id;
		}

	}

	static class OnlySource extends ApplicationEvent {

		OnlySource(Flat tariff) {
			super(tariff);
		}

	}

	static class OwnSource extends ApplicationEvent {

		final Flat tariff;

		OwnSource(Flat tariff) {
			super(tariff);
			this.tariff = tariff;
		}

	}

	static class FormerEvent {

		final long id;

		transient String content;

		@JsonIgnore
		transient Tariff cached;

		FormerEvent(Tariff source, long id) {
			this.id = id;
		}

	}

	static class OtherParameterName {

		final long orderId;

		OtherParameterName(long id) {
			this.orderId = id;
		}

	}

	static class TwoConstructors {

		final int sum;

		TwoConstructors(int a, int b) {
			this.sum = a + b;
		}

		TwoConstructors(int a, int b, int c) {
			this(a + b, c);
		}

	}

}

package dev.sm.internal.json;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.function.UnaryOperator;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.sm.internal.json.ValueCodec.RenamedFieldException;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonPOJOBuilder;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** What a release does with JSON that another release has written. */
class ChangedClassTests {

	@ParameterizedTest
	@ValueSource(strings = { "null", "0", "0.0", "false", "''", "[]", "{}" })
	void aRequestIgnoresAnUnknownFieldWithoutContent(String empty) {
		assertThat(Codecs.read("{'item':'tea','note':" + empty + "}", Line.class, Usage.REQUEST))
			.isEqualTo(new Line("tea", 0));
	}

	@ParameterizedTest
	@ValueSource(strings = { "1", "-0.1", "true", "'secret'", "[0]", "{'a':0}" })
	void aRequestRefusesAnUnknownFieldWithContentAndAResultIgnoresIt(String content) {
		String json = "{'lines':[{'item':'tea','count':1,'note':" + content + "}]}";
		assertThatIllegalArgumentException().isThrownBy(() -> Codecs.read(json, Cart.class, Usage.REQUEST))
			.withMessageContainingAll("Cart", "'note'", "Deploy the release")
			.withMessageNotContaining("secret");
		assertThat(Codecs.read(json, Cart.class, Usage.RESULT).lines()).containsExactly(new Line("tea", 1));
	}

	@Test
	void ignoreUnknownLetsARequestPassButHidesNothingElse() {
		assertThat(Codecs.read("{'cents':1,'note':'a'}", Lenient.class, Usage.REQUEST)).isEqualTo(new Lenient(1));
		assertThat(update("{'cents':1,'note':'a'}", Lenient.class, (old) -> new Lenient(2)))
			.isEqualTo("{'cents':2,'note':'a'}");
	}

	@ParameterizedTest
	@EnumSource(Usage.class)
	void aRenamedFieldIsRefused(Usage usage) {
		Map.of(Lenient.class, "{'price':5}", Cart.class, "{'lines':[{'item':'tea','price':5}]}", Built.class,
				"{'price':5}")
			.forEach((type, json) -> assertThatExceptionOfType(RenamedFieldException.class)
				.isThrownBy(() -> Codecs.read(json, type, usage))
				.withMessageContaining("@JsonProperty(\"price\")"));
	}

	@Test
	void theRulesHoldWithAMapperOfTheApplication() {
		@JsonIgnoreProperties(ignoreUnknown = true)
		record Price(Long cents) {
		}
		ValueCodec codec = new ValueCodec(new ValueMapper(JsonMapper.shared()), Price.class, Usage.RESULT, "It");
		assertThatExceptionOfType(RenamedFieldException.class)
			.isThrownBy(() -> codec.read(Codecs.bytes("{'price':5}")));
	}

	@Test
	void anAbsentFieldInAnotherObjectOrWithAnAliasIsNoRename() {
		record Next(@JsonAlias("balance") long cents) {
		}
		assertThat(Codecs.read("{'lines':[{'item':'tea'}],'points':5}", Cart.class, Usage.STATE).lines()).hasSize(1);
		assertThat(update("{'balance':5,'points':1}", Next.class, (old) -> old)).isEqualTo("{'cents':5,'points':1}");
	}

	@Test
	void aComputedPropertyIsNoUnknownField() {
		record Invoice(long net) {

			@JsonProperty
			long gross() {
				return this.net * 2;
			}

		}
		assertThat(Codecs.read("{'gross':2, 'net':1}", Invoice.class, Usage.REQUEST)).isEqualTo(new Invoice(1));
	}

	@ParameterizedTest
	@EnumSource(Usage.class)
	void aFieldThatTheClassIgnoresByNameIsErased(Usage usage) {
		@JsonIgnoreProperties("referrer")
		record Account(long cents, String tier) {
		}
		assertThat(
				Codecs.of(Account.class, usage).inspect(Codecs.bytes("{'cents':1,'referrer':'a'}")).hasUnknownFields())
			.isFalse();
		assertThat(update("{'cents':1,'tier':null,'referrer':'a','points':2}", Account.class, (old) -> old))
			.isEqualTo("{'cents':1,'tier':null,'points':2}");
	}

	@Test
	void anUpdateKeepsUnknownFieldsAtAnyDepth() {
		record Shop(Line best, Map<String, Line> byId) {
		}
		assertThat(update("""
				{'best':{'item':'a','count':1,'note':'x'},'rate':0.10,'off':false,
				 'byId':{'b':{'item':'b','count':1,'note':'y'},'c':{'item':'c','count':1,'note':'z'}}}""", Shop.class,
				(old) -> new Shop(new Line("a", 2), Map.of("b", new Line("b", 3)))))
			.isEqualTo("{'best':{'item':'a','count':2,'note':'x'},'byId':{'b':{'item':'b','count':3,'note':'y'}},"
					+ "'rate':0.10,'off':false}");
	}

	@Test
	void anEmptyFieldBesideAnAbsentOneIsDroppedSoThatARollbackNoticesTheRename() {
		assertThat(update("{'price':0}", Lenient.class, (old) -> new Lenient(5))).isEqualTo("{'cents':5}");
	}

	@Test
	void anElementThatChangesIsRefusedOnlyIfItHasContent() {
		UnaryOperator<Cart> change = (old) -> new Cart(List.of(new Line("tea", 2)));
		assertThat(update("{'lines':[{'item':'tea','count':1,'note':null}]}", Cart.class, change))
			.isEqualTo("{'lines':[{'item':'tea','count':2}]}");
		assertUnclear("{'lines':[{'item':'tea','count':1,'note':'gift'}]}", Cart.class, change);
	}

	@Test
	void removingOneOfTwoElementsThatLookEqualIsRefused() {
		assertUnclear("{'lines':[{'item':'tea','count':1,'note':'gift'},{'item':'tea','count':1,'note':null}]}",
				Cart.class, (old) -> new Cart(old.lines().subList(1, 2)));
	}

	@Test
	void anObjectThatMovesIsRefused() {
		record Order(Line open, List<Line> picked, List<Line> packed) {
		}
		String line = "{'item':'tea','count':1,'note':'gift'}";
		assertUnclear("{'open':" + line + ",'picked':[],'packed':[]}", Order.class,
				(old) -> new Order(null, List.of(old.open()), List.of()));
		assertUnclear("{'open':null,'picked':[" + line + "],'packed':[]}", Order.class,
				(old) -> new Order(null, List.of(), List.of(new Line("tea", 2))));
	}

	@Test
	void anObjectThatMovesWhileAnotherTakesItsPlaceIsRefused() {
		record Order(Line current, Line previous, List<Line> history) {
		}
		String json = """
				{'current':{'item':'tea','count':1,'note':'gift'},'previous':{'item':'milk','count':1},'history':[]}""";
		assertUnclear(json, Order.class, (old) -> new Order(old.previous(), old.current(), List.of()));
		assertUnclear(json, Order.class,
				(old) -> new Order(new Line("jam", 1), old.previous(), List.of(old.current())));
	}

	@Test
	void anObjectMayTakeTheFormerValueOfOneWithTheSameUnknownFields() {
		record Stock(Line shop, Line depot) {
		}
		String json = "{'shop':{'item':'tea','count':%d,'note':'gift'},'depot':{'item':'tea','count':%d,'note':'%s'}}";
		UnaryOperator<Stock> addOne = (old) -> new Stock(new Line("tea", 3), new Line("tea", 2));
		assertThat(update(json.formatted(2, 1, "gift"), Stock.class, addOne)).isEqualTo(json.formatted(3, 2, "gift"));
		assertUnclear(json.formatted(2, 1, "sale"), Stock.class, addOne);
	}

	@Test
	void anObjectThatMovesIsRefusedIfOnlyAPartOfItHasContent() {
		record Parcel(int id, Line line) {
		}
		record Queue(Parcel first, Parcel second) {
		}
		assertUnclear("""
				{'first':{'id':1,'line':{'item':'tea','count':1,'note':'gift'}},
				 'second':{'id':2,'line':{'item':'tea','count':1,'note':null}}}""", Queue.class,
				(old) -> new Queue(old.second(), old.first()));
	}

	@Test
	void theRemedyForARenameReadsBothNames() {
		record Repaired(@JsonProperty("price") @JsonAlias("cents") long cents) {
		}
		assertThatIllegalArgumentException().isThrownBy(() -> Codecs.read("{'price':5}", Lenient.class, Usage.STATE))
			.withMessageContaining("@JsonAlias");
		assertThat(List.of("{'price':5}", "{'cents':5}"))
			.allMatch((json) -> update(json, Repaired.class, (old) -> old).equals("{'price':5}"));
	}

	@Test
	void contentBelowAnAliasIsRefusedInsteadOfDropped() {
		record Order(@JsonAlias("first") Line line) {
		}
		assertUnclear("{'first':{'item':'tea','count':1,'note':'gift'}}", Order.class, (old) -> old);
	}

	@Test
	void theElementsOfASetKeepTheirFieldsInAnySequence() {
		record Shelf(SortedSet<Line> lines) {
		}
		assertThat(update("{'lines':[{'item':'b','count':1,'note':'y'},{'item':'a','count':1,'note':'x'}]}",
				Shelf.class, (old) -> old))
			.isEqualTo("{'lines':[{'item':'a','count':1,'note':'x'},{'item':'b','count':1,'note':'y'}]}");
	}

	@Test
	void anotherSubtypeDoesNotInheritTheFields() {
		record Order(Payment payment) {
		}
		String json = "{'payment':{'@type':'card','cents':1,'bank':'a'}}";
		assertThat(update(json, Order.class, (old) -> new Order(new Card(2))))
			.isEqualTo("{'payment':{'@type':'card','cents':2,'bank':'a'}}");
		assertThat(update(json, Order.class, (old) -> new Order(new Cash(1))))
			.isEqualTo("{'payment':{'@type':'cash','cents':1}}");
	}

	@Test
	void anUpdateThatTheMergeWouldDamageIsRefused() {
		assertThatIllegalArgumentException()
			.isThrownBy(() -> update("{'kind':'twice','kind':'twice','note':'a'}", Twice.class, (old) -> old))
			.withMessageContaining("value.kind");
	}

	/**
	 * The former release adds, removes, changes and shuffles lines. Each update is
	 * refused, or leaves each remaining line with its own note.
	 */
	@Test
	void generatedUpdatesLoseNoContent() {
		record NotedLine(String item, int count, String note) {
		}
		record NotedCart(List<NotedLine> lines) {
		}
		ValueCodec later = Codecs.of(NotedCart.class, Usage.STATE);
		int refused = 0;
		for (int seed = 0; seed < 300; seed++) {
			Random random = new Random(seed);
			Map<String, String> notes = new HashMap<>();
			random.ints(random.nextInt(6), 0, 100)
				.forEach((n) -> notes.put("item " + n, (n % 2 == 0) ? "n" + n : null));
			List<NotedLine> stored = new ArrayList<>();
			notes.forEach((item, note) -> stored.add(new NotedLine(item, 1, note)));
			try {
				String json = update(Codecs.text(later.write(new NotedCart(stored))), Cart.class,
						(old) -> changed(old, random));
				assertThat(((NotedCart) later.read(Codecs.bytes(json))).lines()).as("seed " + seed)
					.allMatch((line) -> String.valueOf(line.note()).equals(String.valueOf(notes.get(line.item()))));
			}
			catch (IllegalArgumentException ex) {
				assertThat(ex).hasMessageContaining("unclear");
				refused++;
			}
		}
		assertThat(refused).isBetween(1, 150);
	}

	private static Cart changed(Cart cart, Random random) {
		List<Line> lines = new ArrayList<>(cart.lines());
		lines.removeIf((line) -> random.nextInt(6) == 0);
		lines.replaceAll((line) -> (random.nextInt(8) == 0) ? new Line(line.item(), 2) : line);
		if (random.nextBoolean()) {
			lines.add(new Line("new", 1));
		}
		Collections.shuffle(lines, random);
		return new Cart(lines);
	}

	@ParameterizedTest
	@ValueSource(strings = { "{'lines':[{'item':'tea'}]}", "{}", "{'lines':[{'item':'tea','count':'1'}]}",
			"{'lines':[{'item':'tea','count':null}]}", "{'lines':[{'item':'tea','count':''}]}",
			"{'lines':[{'item':5,'count':1}]}", "{'lines':[{'item':'tea','count':1,'cuont':0}]}", "null", "{'lines':" })
	void anEditMustHaveEachFieldWithItsType(String typed) {
		assertThatIllegalArgumentException()
			.isThrownBy(() -> Codecs.of(Cart.class, Usage.STATE).edit(typed.replace('\'', '"'), null))
			.withMessageContaining("cannot be read from this JSON");
	}

	@Test
	void anEditKeepsOrChangesUnknownFields() {
		ValueCodec codec = Codecs.of(Line.class, Usage.STATE);
		byte[] stored = Codecs.bytes("{'item':'tea','count':1,'note':'a','omitted':1}");
		assertThat(Codecs.text(codec.edit("{\"item\":null, \"count\":2, \"note\":\"b\"}", stored)))
			.isEqualTo("{'item':null,'count':2,'note':'b','omitted':1}");
		for (String unreadable : List.of("broken", "{'item':'tea','renamed':1}")) {
			assertThat(Codecs.text(codec.edit("{\"item\":\"tea\", \"count\":2}", Codecs.bytes(unreadable))))
				.isEqualTo("{'item':'tea','count':2}");
		}
	}

	private static <T> String update(String stored, Class<T> type, UnaryOperator<T> change) {
		ValueCodec codec = Codecs.of(type, Usage.STATE);
		ValueCodec.Read read = codec.inspect(Codecs.bytes(stored));
		ValueCodec.Copy next = codec.copy(change.apply(type.cast(read.value())));
		return Codecs.text(read.hasUnknownFields() ? codec.keepUnknownFields(Codecs.bytes(stored), next) : next.json());
	}

	private static <T> void assertUnclear(String stored, Class<T> type, UnaryOperator<T> change) {
		assertThatIllegalArgumentException().isThrownBy(() -> update(stored, type, change))
			.withMessageContainingAll("'note'", "unclear")
			.withMessageNotContaining("gift");
	}

	record Line(String item, int count) implements Comparable<Line> {

		@Override
		public int compareTo(Line other) {
			return this.item.compareTo(other.item);
		}

	}

	record Cart(List<Line> lines) {
	}

	@JsonIgnoreProperties(ignoreUnknown = true)
	record Lenient(long cents) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
	sealed interface Payment {

	}

	@JsonTypeName("card")
	record Card(long cents) implements Payment {
	}

	@JsonTypeName("cash")
	record Cash(long cents) implements Payment {
	}

	/** Its JSON has the name "kind" twice. */
	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
	@JsonTypeName("twice")
	record Twice(String kind) {
	}

	@JsonDeserialize(builder = Built.Builder.class)
	record Built(long cents) {

		@JsonPOJOBuilder(withPrefix = "")
		static class Builder {

			private long value;

			Builder cents(long cents) {
				this.value = cents;
				return this;
			}

			Built build() {
				return new Built(this.value);
			}

		}

	}

}

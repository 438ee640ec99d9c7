package dev.sm.internal.message.table;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import dev.sm.internal.message.table.MessageSearch.FailingRow;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class ErrorGroupsTests {

	private final List<FailingRow> rows = new ArrayList<>();

	@Test
	void idsAreMaskedAndAStatusBesideThemIsNot() {
		add(900, (i) -> "status 503 for /orders/" + i + ", request " + new UUID(i, i));
		add(1, (i) -> "status 404 for /orders/503, request " + new UUID(i, i));
		assertThat(groups()).containsExactly("900 status 503 for /orders/*, request *",
				"1 status 404 for /orders/*, request *");
	}

	@Test
	void keysAddressesTimesAndQuotedNamesAreMasked() {
		add(500, (i) -> "%1$s (%1$s@example.com, 'x%1$s') is 100%% full at %2$s.".formatted(name(i),
				Instant.ofEpochSecond(i)));
		assertThat(groups()).containsExactly("500 * (*, '*') is 100% full at *.");
	}

	@Test
	void fewErrorsKeepTheirText() {
		add(3, (i) -> "no order " + i / 2);
		assertThat(groups()).containsExactly("2 no order 0", "1 no order 1");
	}

	@Test
	void errorsAreGroupedByHostAndStatusIfThereAreFewHosts() {
		add(600, (i) -> "host" + i % 5 + " has answered " + (500 + i % 6));
		assertThat(groups()).hasSize(20).allMatch((group) -> group.matches("20 host\\d has answered 50\\d"));
	}

	@Test
	void tooManyCombinationsLoseTheirMostVariedPlace() {
		add(1900, (i) -> "host" + i % 19 + " has answered " + (500 + i % 10));
		assertThat(groups()).hasSize(10).allMatch((group) -> group.matches("190 \\* has answered 50\\d"));
	}

	@Test
	void groupIsCountedInFullAmongMoreTextsThanAreKept() {
		add(3000, (i) -> (i % 2 == 0) ? "no order " + i : "no x" + name(i));
		assertThat(groups()).hasSize(20).startsWith("1500 no order *");
	}

	@Test
	void textIsRefusedAsAnId() {
		assertThatIllegalArgumentException().isThrownBy(() -> ErrorGroups.membersOf("status 503"))
			.withMessageContaining("'group'");
	}

	private void add(int count, IntFunction<String> error) {
		IntStream.range(0, count)
			.forEach((i) -> this.rows
				.add(new FailingRow(new RowId("", 0, "id" + this.rows.size()), name(i), error.apply(i))));
	}

	/** Spells a number with letters. */
	private static String name(int number) {
		return Integer.toString(number)
			.chars()
			.mapToObj((digit) -> Character.toString(digit - '0' + 'A'))
			.collect(Collectors.joining());
	}

	/** Also checks that each id selects the rows of which the operator was told. */
	private List<String> groups() {
		ErrorGroups groups = new ErrorGroups();
		this.rows.forEach(groups::add);
		assertThat(groups.version()).isEqualTo(versionOf(this.rows));
		assertThat(groups.largest()).allSatisfy((group) -> {
			List<FailingRow> members = this.rows.stream().filter(ErrorGroups.membersOf(group.group())).toList();
			assertThat(group.count()).isEqualTo(members.size());
			assertThat(group.version()).isEqualTo(versionOf(members));
		});
		return groups.largest().stream().map((group) -> group.count() + " " + group.error()).toList();
	}

	private static int versionOf(List<FailingRow> rows) {
		return (int) rows.stream().mapToLong((each) -> each.row().fingerprint()).sum();
	}

}

package dev.sm.internal.keyed.sql;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

class SharedStatementTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	/** A statement with this row does not end before the test does. */
	private static final int HANGING = -1;

	private static final int FAILING = -2;

	private final CompletableFuture<Void> testEnded = new CompletableFuture<>();

	private final List<List<Integer>> statements = new CopyOnWriteArrayList<>();

	/** Writes even rows, and skips odd ones. */
	private final SharedStatement<Integer> statement = new SharedStatement<>((rows) -> {
		this.statements.add(rows);
		if (rows.contains(HANGING)) {
			this.testEnded.join();
		}
		Assert.state(!rows.contains(FAILING), "the connection is broken");
		return rows.stream().filter((row) -> row % 2 == 0).collect(Collectors.toSet());
	});

	@AfterEach
	void endHangingStatement() {
		this.testEnded.complete(null);
	}

	@Test
	void laterRowsAreBatchedAndGetTheirOwnResultsWhileAStatementHangs() {
		writeInBackground(HANGING);
		await().until(() -> !this.statements.isEmpty());
		List<CompletableFuture<Boolean>> results = IntStream.range(0, 50).mapToObj(this::writeInBackground).toList();
		for (int row = 0; row < results.size(); row++) {
			assertThat(results.get(row)).succeedsWithin(TIMEOUT).isEqualTo(row % 2 == 0);
		}
		assertThat(this.statements).anyMatch((rows) -> rows.size() > 1);
		assertThat(this.statements.stream().flatMap(List::stream)).hasSize(51).doesNotHaveDuplicates();
	}

	@Test
	void failureIsRethrownUnwrappedAndDoesNotAffectTheNextGroup() {
		assertThatIllegalStateException().isThrownBy(() -> this.statement.write(FAILING));
		assertThat(this.statement.write(2)).isTrue();
	}

	private CompletableFuture<Boolean> writeInBackground(int row) {
		return CompletableFuture.supplyAsync(() -> this.statement.write(row), (task) -> new Thread(task).start());
	}

}

package dev.sm.internal.routing.forward;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import dev.sm.fuzz.FuzzTarget;
import dev.sm.fuzz.Fuzzing;
import dev.sm.internal.routing.forward.ForwardingSigner.Bound;
import dev.sm.internal.routing.key.RequestKey;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Garbage in the marks of forwarded requests, and in where a key is looked for.
 */
public class ForwardingHeaderFuzzTests {

	private static final Bound BOUND = new Bound("p2", "GET", "/carts/1?a=b");

	private static final ClientView CLIENT = new ClientView("http", "localhost", 80, "127.0.0.1", "localhost", 4711,
			List.of(), "", "");

	@TestFactory
	Stream<DynamicTest> signer() {
		return Fuzzing.tests(targets());
	}

	/**
	 * What is fuzzed.
	 * @return the targets
	 */
	public static List<FuzzTarget> targets() {
		ForwardingSigner signer = new ForwardingSigner(() -> List.of("a secret of participants"), () -> 0);
		String mark = String.valueOf(signer.write(new ForwardingInfo(2, 41, 9L, CLIENT), BOUND));
		return List.of(FuzzTarget.text("hop", Set.of(), (text) -> {
			if (!text.equals(mark)) {
				assertThatExceptionOfType(UnverifiableException.class).isThrownBy(() -> signer.read(text, BOUND));
			}
		}, mark, "1.1.x", "..", "-1.-1."),
				FuzzTarget.text("where a key is", Set.of(IllegalArgumentException.class), RequestKey::parse, "path",
						"path:2", "path:name", "header:X-Key", "param:k", "#{header('a') + path()}"));
	}

}

package dev.sm.internal.call;

import java.util.function.IntConsumer;

import dev.sm.call.ShardKey;
import reactor.core.publisher.Flux;

import static org.assertj.core.api.Assertions.assertThat;

/** Calls with large arguments and results, whose length the test chooses. */
public final class LargeCalls implements AutoCloseable {

	private final LinkedInstances instances = new LinkedInstances();

	private final Texts caller = this.instances.start("a", new Texts());

	public LargeCalls() {
		this.instances.start("b", new Texts());
	}

	public IntConsumer argument() {
		return (length) -> assertThat(this.caller.length("b", "x".repeat(length))).isEqualTo(length);
	}

	public IntConsumer result() {
		return (length) -> assertThat(this.caller.text("b", length).length()).isEqualTo(length);
	}

	public IntConsumer element() {
		return (length) -> assertThat(this.caller.texts("b", length).blockLast().length()).isEqualTo(length);
	}

	@Override
	public void close() {
		this.instances.close();
	}

	static class Texts {

		int length(@ShardKey String key, String text) {
			return text.length();
		}

		String text(@ShardKey String key, int length) {
			return "x".repeat(length);
		}

		Flux<String> texts(@ShardKey String key, int length) {
			return Flux.just(text(key, length));
		}

	}

}

package dev.sm.internal.routing.forward;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import dev.sm.internal.routing.forward.ForwardingSigner.Bound;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class ForwardingSignerTests {

	private static final Bound BOUND = new Bound("p2", "GET", "/carts/1?a=b");

	private static final ForwardingInfo FORWARDING = new ForwardingInfo(2, 41, new ClientView("https", "shop.example",
			443, "10.1.2.3", "client", 4711, List.of(), "Expect,Content-Length", "close"));

	private final AtomicLong now = new AtomicLong(1_700_000_000_000L);

	private final ForwardingSigner signer = new ForwardingSigner(() -> List.of("a secret of participants"),
			this.now::get);

	@Test
	void aSignatureIsValidForItsRequest() {
		assertThat(this.signer.read(this.signer.write(FORWARDING, BOUND), BOUND)).isEqualTo(FORWARDING);
	}

	@Test
	void aSignatureIsInvalidForOtherRequests() {
		String signature = this.signer.write(FORWARDING, BOUND);
		for (Bound other : List.of(new Bound("p3", "GET", "/carts/1?a=b"), new Bound("p2", "POST", "/carts/1?a=b"),
				new Bound("p2", "GET", "/carts/2?a=b"))) {
			assertThat(this.signer.read(signature, other)).isNull();
		}
	}

	/** The client chooses the host, and may have no certificate. */
	@Test
	void aLineBreakInWhatAClientSaysAddsNoField() {
		ClientView client = new ClientView("http", "a\n443\n::1\nx\n1\n\n\nforged", 80, "10.0.0.9", "10.0.0.9", 1,
				List.of(), "", "");
		ForwardingInfo read = this.signer.read(this.signer.write(new ForwardingInfo(1, 7, client), BOUND), BOUND);
		assertThat(read.client().certificates()).isEmpty();
		assertThat(read.client().address()).isEqualTo("10.0.0.9");
	}

	@Test
	void aChangedSignatureIsInvalid() {
		String signature = this.signer.write(FORWARDING, BOUND);
		for (String other : List.of(signature + "x", "+" + signature, "0" + signature, signature.substring(1), ".", "",
				".".repeat(10_000))) {
			assertThat(this.signer.read(other, BOUND)).isNull();
		}
	}

	@Test
	void aSignatureIsValidForAMinute() {
		String signature = this.signer.write(FORWARDING, BOUND);
		this.now.addAndGet(59_000);
		assertThat(this.signer.read(signature, BOUND)).isEqualTo(FORWARDING);
		this.now.addAndGet(2_000);
		assertThatExceptionOfType(ForwardingSigner.StaleSignatureException.class)
			.isThrownBy(() -> this.signer.read(signature, BOUND));
	}

	@Test
	void theSecretBeforeIsTakenStill() {
		ForwardingSigner renewed = new ForwardingSigner(() -> List.of("another secret", "a secret of participants"),
				this.now::get);
		assertThat(renewed.read(this.signer.write(FORWARDING, BOUND), BOUND)).isEqualTo(FORWARDING);
		assertThat(this.signer.read(renewed.write(FORWARDING, BOUND), BOUND)).isNull();
	}

	@Test
	void withoutASecretThereIsNoSignature() {
		ForwardingSigner none = new ForwardingSigner(List::of, this.now::get);
		assertThat(none.write(FORWARDING, BOUND)).isNull();
		assertThat(none.lacksSecret()).isTrue();
		assertThat(none.read(this.signer.write(FORWARDING, BOUND), BOUND)).isNull();
	}

}

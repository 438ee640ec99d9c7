package dev.sm.internal.routing.forward;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

import dev.sm.internal.routing.forward.ForwardingSigner.Bound;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class ForwardingSignerTests {

	private static final Bound BOUND = new Bound("p2", "GET", "/carts/1?a=b");

	private static final ForwardingInfo FORWARDING = new ForwardingInfo(2, 41, 9L, new ClientView("https",
			"shop.example", 443, "10.1.2.3", "client", 4711, List.of(), "Expect,Content-Length", "close"));

	private final AtomicLong now = new AtomicLong(1_700_000_000_000L);

	private final ForwardingSigner signer = new ForwardingSigner(() -> List.of("a secret of participants"),
			this.now::get);

	@Test
	void aSignatureIsValidForItsRequest() throws Exception {
		assertThat(this.signer.read(this.signer.write(FORWARDING, BOUND), BOUND)).isEqualTo(FORWARDING);
	}

	@Test
	void aSignatureIsInvalidForOtherRequests() throws Exception {
		String signature = this.signer.write(FORWARDING, BOUND);
		for (Bound other : List.of(new Bound("p3", "GET", "/carts/1?a=b"), new Bound("p2", "POST", "/carts/1?a=b"),
				new Bound("p2", "GET", "/carts/2?a=b"))) {
			assertRefused(this.signer, signature, other, "no instance has signed");
		}
	}

	/** The client chooses the host, and may have no certificate. */
	@Test
	void aLineBreakInWhatAClientSaysAddsNoField() throws Exception {
		ClientView client = new ClientView("http", "a\n443\n::1\nx\n1\n\n\nforged", 80, "10.0.0.9", "10.0.0.9", 1,
				List.of(), "", "");
		ForwardingInfo read = this.signer.read(this.signer.write(new ForwardingInfo(1, 7, 9L, client), BOUND), BOUND);
		assertThat(read.client().certificates()).isEmpty();
		assertThat(read.client().address()).isEqualTo("10.0.0.9");
	}

	@Test
	void aChangedSignatureIsInvalid() throws Exception {
		String signature = this.signer.write(FORWARDING, BOUND);
		for (String other : List.of(signature + "x", "+" + signature, "0" + signature, signature.substring(1), ".", "",
				".".repeat(10_000))) {
			assertRefused(this.signer, other, BOUND, "no instance has signed");
		}
	}

	@Test
	void aSignatureIsValidForAMinute() throws Exception {
		String signature = this.signer.write(FORWARDING, BOUND);
		this.now.addAndGet(59_000);
		assertThat(this.signer.read(signature, BOUND)).isEqualTo(FORWARDING);
		this.now.addAndGet(2_000);
		assertRefused(this.signer, signature, BOUND, "Synchronize the clocks");
	}

	@Test
	void aSignatureIsValidOnceInAnyOrder() throws Exception {
		List<String> signatures = new ArrayList<>();
		for (int i = 0; i < 1100; i++) {
			signatures.add(this.signer.write(FORWARDING, BOUND));
		}
		Collections.shuffle(signatures, new Random(1));
		String earlier = this.signer.write(FORWARDING, BOUND);
		// the receiver forgets old nonces between the two uses
		this.now.addAndGet(-60_000);
		this.signer.read(earlier, BOUND);
		this.now.addAndGet(120_000);
		for (String signature : signatures) {
			this.signer.read(signature, BOUND);
		}
		signatures.forEach((signature) -> assertRefused(this.signer, signature, BOUND, "used before"));
		String later = this.signer.write(FORWARDING, BOUND);
		this.signer.read(later, BOUND);
		this.now.addAndGet(1);
		assertThatExceptionOfType(UnverifiableException.class).isThrownBy(() -> this.signer.read(later, BOUND))
			.withMessageContaining("used before")
			// with the mark, the sender would repeat a request that a proxy has doubled
			.satisfies((ex) -> assertThat(ex.headers()).isEmpty());
	}

	@Test
	void onlyTheRefusalOfTheSameRequestCounts() {
		String header = new UnverifiableException("one", "the reason").headers().get(UnverifiableException.HEADER);
		assertThat(UnverifiableException.reasonIn(header, "one")).isEqualTo("the reason");
		assertThat(UnverifiableException.reasonIn(header, "another")).isNull();
	}

	private static void assertRefused(ForwardingSigner signer, String signature, Bound bound, String reason) {
		assertThatExceptionOfType(UnverifiableException.class).isThrownBy(() -> signer.read(signature, bound))
			.withMessageContaining(reason);
	}

	@Test
	void theSecretBeforeIsTakenStill() throws Exception {
		ForwardingSigner renewed = new ForwardingSigner(() -> List.of("another secret", "a secret of participants"),
				this.now::get);
		assertThat(renewed.read(this.signer.write(FORWARDING, BOUND), BOUND)).isEqualTo(FORWARDING);
		assertRefused(this.signer, renewed.write(FORWARDING, BOUND), BOUND, "no instance has signed");
	}

	@Test
	void withoutASecretThereIsNoSignature() throws Exception {
		ForwardingSigner none = new ForwardingSigner(List::of, this.now::get);
		assertThat(none.write(FORWARDING, BOUND)).isNull();
		assertRefused(none, this.signer.write(FORWARDING, BOUND), BOUND, "has not read the secret");
	}

}

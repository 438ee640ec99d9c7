package dev.sm.internal.state;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** What someone on the network can do with the messages of a transfer. */
class StateSecretTests {

	private final StateSecret secret = StateSecret.random();

	private final byte[] piece = "private".repeat(2_000).getBytes(StandardCharsets.US_ASCII);

	@Test
	void pieceIsUnreadableAndNeverTheSame() {
		byte[] sealed = this.secret.sealPiece(this.piece, 5);
		assertThat(new String(sealed, StandardCharsets.ISO_8859_1)).doesNotContain("private");
		assertThat(this.secret.sealPiece(this.piece, 5)).isNotEqualTo(sealed);
		assertThat(new StateSecret(this.secret.text()).unsealPiece(sealed, 5)).isEqualTo(this.piece);
	}

	@Test
	void changedOrMisplacedPieceIsRejected() {
		byte[] sealed = this.secret.sealPiece(this.piece, 5);
		assertThat(this.secret.unsealPiece(sealed, 6)).isNull();
		assertThat(StateSecret.random().unsealPiece(sealed, 5)).isNull();
		assertThat(this.secret.unsealPiece(new byte[0], 5)).isNull();
		assertThat(this.secret.unsealPiece(Arrays.copyOf(sealed, sealed.length - 1), 5)).isNull();
		sealed[10_000] ^= 1;
		assertThat(this.secret.unsealPiece(sealed, 5)).isNull();
	}

	@Test
	void noMessageStandsForAnother() {
		assertThat(this.secret.isProof(this.secret.proof())).isTrue();
		assertThat(this.secret.isProof(this.secret.seal(""))).isFalse();
		assertThat(this.secret.isProof(HexFormat.of().formatHex(this.secret.sealPiece(new byte[1], 0)))).isFalse();
		assertThat(this.secret.unseal(this.secret.proof())).isNull();
		assertThat(this.secret.unseal("no digits")).isNull();
	}

}

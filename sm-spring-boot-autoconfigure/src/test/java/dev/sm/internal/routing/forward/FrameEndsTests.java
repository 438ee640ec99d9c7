package dev.sm.internal.routing.forward;

import java.io.ByteArrayOutputStream;
import java.util.Random;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class FrameEndsTests {

	@Test
	void aFrameCanFollowOnlyAWholeOne() {
		Random random = new Random(3);
		for (int length : new int[] { 0, 1, 125, 126, 65535, 65536 }) {
			byte[] frame = frame(2, length);
			FrameEnds frames = new FrameEnds();
			for (int sent = 0; sent < frame.length;) {
				int part = Math.min(frame.length - sent, 1 + random.nextInt(1000));
				frames.pass(java.util.Arrays.copyOfRange(frame, sent, sent + part));
				sent += part;
				assertThat(frames.canFollow()).as("%d of %d", sent, frame.length).isEqualTo(sent == frame.length);
			}
			frames.pass(frame);
			assertThat(frames.canFollow()).isTrue();
		}
	}

	@Test
	void nothingFollowsAClose() {
		FrameEnds frames = new FrameEnds();
		frames.pass(frame(1, 10));
		frames.pass(frame(8, 2));
		assertThat(frames.canFollow()).isFalse();
	}

	private static byte[] frame(int opcode, int length) {
		ByteArrayOutputStream frame = new ByteArrayOutputStream();
		frame.write(0x80 | opcode);
		int bytes = (length < 126) ? 0 : (length < 65536) ? 2 : 8;
		frame.write((bytes == 0) ? length : (bytes == 2) ? 126 : 127);
		for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
			frame.write((int) ((long) length >> shift));
		}
		frame.writeBytes(new byte[length]);
		return frame.toByteArray();
	}

}

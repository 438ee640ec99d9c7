package dev.sm.internal.routing.forward;

import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;

import org.apache.hc.core5.reactor.IOSession;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class PausableSessionTests {

	/** https://github.com/junkurihara/rust-rpxy/pull/596 */
	@Test
	void nothingIsReadWhileTheClientHasNoRoom() throws Exception {
		IOSession socket = mock();
		given(socket.isOpen()).willReturn(true);
		given(socket.read(any())).willReturn(1);
		given(socket.getEventMask()).willReturn(SelectionKey.OP_WRITE, SelectionKey.OP_READ);
		IOSession session = PausableSession.of(socket);
		assertThat(session.read(ByteBuffer.allocate(1))).isZero();
		assertThat(session.read(ByteBuffer.allocate(1))).isOne();
	}

}

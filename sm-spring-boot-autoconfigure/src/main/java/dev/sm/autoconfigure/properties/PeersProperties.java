package dev.sm.autoconfigure.properties;

import dev.sm.internal.operations.diagnostics.PropertyChecks;
import org.jspecify.annotations.Nullable;

/**
 * Connections between the instances.
 *
 * @param port Port on which other instances reach this one, for keyed calls, crash
 * detection and the backplane, or 0 for any. By default 7600, or the next one that is
 * free. -1 closes it, which keyed methods and the backplane do not allow.
 * @param address Host and port at which other instances reach that port. By default the
 * port itself, at the host of "sm.participant.address" or "server.address", or else at
 * any address of this machine.
 */
public record PeersProperties(@Nullable Integer port, @Nullable String address) {

	public PeersProperties {
		PropertyChecks.between("sm.peers.port", port, -1, 65535);
		PropertyChecks.require(address == null || address.matches("(\\[[\\p{XDigit}:.]+]|[\\w.-]+):[1-9]\\d{0,4}|"),
				"sm.peers.address", address, "a host and a port, such as '10.0.0.1:7600' or '[fd00::1]:7600'");
	}

}

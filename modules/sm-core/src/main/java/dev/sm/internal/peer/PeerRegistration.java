package dev.sm.internal.peer;

import java.util.List;
import java.util.Set;

import dev.sm.internal.ownership.document.Release;
import org.jspecify.annotations.Nullable;

/**
 * What an instance publishes in the coordination store so that others can call it, and
 * take its calls. It lives as long as the session, and so longer than the registration as
 * a participant: an instance that has handed off its shards still calls others, for the
 * requests that its web server is finishing.
 *
 * @param session the id of the instance's session in the store, the same that it has as a
 * participant
 * @param participant the instance's id as a participant
 * @param fingerprint that of the public key which the instance presents in TLS
 * @param hosts the host names or IP addresses, in the syntax of a URI, that the others
 * try
 * @param features those of the instance's {@linkplain PortService services}, and perhaps
 * {@link PeerDirectory#NO_SHARDS}
 */
record PeerRegistration(String session, String participant, String fingerprint, List<String> hosts, int port,
		Set<String> features) {

	/**
	 * Returns the text to publish. It includes this instance's {@link Release}, for later
	 * releases to read.
	 */
	String encode() {
		return String.join("\n", this.session, this.participant, this.fingerprint, String.join(" ", this.hosts),
				Integer.toString(this.port), Release.OWN.version(), Integer.toString(Release.OWN.protocol()),
				String.join(" ", this.features));
	}

	/** Parses what {@link #encode()} writes, or returns {@code null} if malformed. */
	static @Nullable PeerRegistration decode(String text) {
		List<String> lines = List.of(text.split("\n", -1));
		if (lines.size() < 8 || !lines.get(4).matches("\\d{1,5}") || Integer.parseInt(lines.get(4)) > 65535) {
			return null;
		}
		Set<String> features = lines.get(7).isEmpty() ? Set.of() : Set.copyOf(List.of(lines.get(7).split(" ", -1)));
		return new PeerRegistration(lines.get(0), lines.get(1), lines.get(2), List.of(lines.get(3).split(" ", -1)),
				Integer.parseInt(lines.get(4)), features);
	}

	@Override
	public String toString() {
		return "the instance '" + this.participant + "' at " + String.join(":" + this.port + " or ", this.hosts) + ":"
				+ this.port;
	}

}

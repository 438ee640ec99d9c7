package dev.sm.autoconfigure.properties;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.coordination.Keys;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.HostAndPort;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/**
 * This instance as a participant that can own shards.
 *
 * @param enabled Whether this instance can own shards. If not, it only routes requests.
 * @param id Unique id of this instance. By default the application's name and a random
 * part.
 * @param address Address at which other instances reach this one: a URI, a host, or a
 * host and port. Derived from the web server by default.
 * @param zone Zone of this instance, such as an availability zone.
 * @param weight Share of the shards relative to other instances, from 0 (none) to
 * 1000000.
 * @param maxShards Maximum number of shards of one service, 0 or more. Unlimited by
 * default.
 * @param tags Comma-separated tags of this instance. A shard is only assigned to
 * instances that have all its tags.
 * @param stopDelay Delay between readiness going down and the handoff of shards during
 * graceful shutdown, 0s or more. Must be less than
 * "spring.lifecycle.timeout-per-shutdown-phase".
 */
public record ParticipantProperties(@DefaultValue("true") boolean enabled, @Nullable String id,
		@Nullable String address, @DefaultValue("") String zone, @DefaultValue("1") double weight,
		@Nullable Integer maxShards, @DefaultValue Set<String> tags, @DefaultValue("0s") Duration stopDelay) {

	private static final Pattern NAME = Pattern.compile("(?!\\.\\.?$)[\\p{L}\\p{N}._\\-:@+=]{1,200}");

	/** The id is a part of keys in the store. */
	private static final int MAX_ID_BYTES = 200;

	private static final Pattern HOST = Pattern
		.compile("([\\w.\\-]+|\\[[\\p{XDigit}:]+])(:\\d{1,5})?|[\\p{XDigit}]*(?::[\\p{XDigit}]*){2,7}");

	public ParticipantProperties {
		if (StringUtils.hasLength(id)) {
			checkName("sm.participant.id", id);
			PropertyChecks.require(Keys.bytes(id) <= MAX_ID_BYTES, "sm.participant.id", id,
					"at most " + MAX_ID_BYTES + " bytes of UTF-8");
		}
		if (StringUtils.hasLength(address)) {
			checkAddress(address);
		}
		if (!zone.isEmpty()) {
			checkName("sm.participant.zone", zone);
		}
		PropertyChecks.between("sm.participant.weight", weight, 0, 1_000_000);
		PropertyChecks.require(maxShards == null || maxShards >= 0, "sm.participant.max-shards", maxShards,
				"0 or more");
		tags.forEach((tag) -> checkName("sm.participant.tags", tag));
		PropertyChecks.notNegative("sm.participant.stop-delay", stopDelay);
	}

	private static void checkName(String key, String name) {
		PropertyChecks.require(NAME.matcher(name).matches(), key, name,
				"1 to 200 letters, digits or characters of '._-:@+='");
	}

	private static void checkAddress(String address) {
		boolean valid = address.contains("://") ? isUri(address) : isHost(address);
		if (!valid) {
			throw new StartFailureException(
					"'sm.participant.address' must be a URI such as 'http://10.0.0.1:8080', a host, or a host and port, "
							+ "without user and password.",
					"Change 'sm.participant.address', or remove it to use the address of the web server.");
		}
	}

	private static boolean isHost(String address) {
		Matcher host = HOST.matcher(address);
		return host.matches() && (host.group(2) == null || isPort(Integer.parseInt(host.group(2).substring(1))));
	}

	private static boolean isPort(int port) {
		return port >= 1 && port <= 65_535;
	}

	private static boolean isUri(String address) {
		try {
			URI uri = new URI(address);
			HostAndPort server = HostAndPort.of(uri);
			return server != null && !HostAndPort.hasUserInfo(uri) && (server.port() == -1 || isPort(server.port()));
		}
		catch (URISyntaxException ex) {
			return false;
		}
	}

}

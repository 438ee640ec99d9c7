package dev.sm.internal.ownership.lifecycle;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

import dev.sm.internal.start.HostAndPort;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Determines the address at which other instances reach this one. What the configured
 * address leaves out is taken from the web server, once its port is open.
 */
public final class ParticipantAddress {

	private static final Logger logger = LoggerFactory.getLogger(ParticipantAddress.class);

	private ParticipantAddress() {
	}

	/**
	 * Returns the address of this instance.
	 * @param configured {@code sm.participant.address}: a URI, a host, or a host with a
	 * port
	 * @param environment has the settings and the port of the web server
	 * @return the address, or {@code null} if no port is configured and there is no web
	 * server
	 */
	public static @Nullable URI of(@Nullable String configured, Environment environment) {
		return of(configured, environment, environment.getProperty("local.server.port", Integer.class));
	}

	public static @Nullable URI of(@Nullable String configured, Environment environment, @Nullable Integer port) {
		if (StringUtils.hasText(configured) && configured.contains("://")) {
			return URI.create(configured);
		}
		if (StringUtils.hasText(configured) && configured.matches("(\\[.*]|[^:]+):\\d+")) {
			return URI.create(scheme(environment) + "://" + configured);
		}
		if (port == null || port <= 0) {
			if (StringUtils.hasText(configured)) {
				logger.warn("'sm.participant.address' is '{}', which has no port, and no web server is running. "
						+ "Other instances cannot send requests to this one. Add the port, or remove the property.",
						configured);
			}
			return null;
		}
		String host = StringUtils.hasText(configured) ? inBrackets(configured) : hosts(null, environment).get(0);
		return URI.create(scheme(environment) + "://" + host + ":" + port);
	}

	/**
	 * Returns the hosts at which others may reach this instance, without a port. That is
	 * the configured host, or else {@code server.address}, or else all addresses of this
	 * machine.
	 */
	public static List<String> hosts(@Nullable String configured, Environment environment) {
		URI address = StringUtils.hasText(configured) ? of(configured, environment, 1) : null;
		return Optional.ofNullable(address)
			.map(HostAndPort::of)
			.map(HostAndPort::host)
			.or(() -> serverHost(environment))
			.map(List::of)
			.orElseGet(ParticipantAddress::ownHosts);
	}

	private static String scheme(Environment environment) {
		boolean ssl = environment.getProperty("server.ssl.enabled", Boolean.class, true)
				&& (environment.containsProperty("server.ssl.bundle")
						|| environment.containsProperty("server.ssl.key-store")
						|| environment.containsProperty("server.ssl.certificate"));
		return ssl ? "https" : "http";
	}

	private static Optional<String> serverHost(Environment environment) {
		String host = environment.getProperty("server.address");
		if (!StringUtils.hasText(host)) {
			return Optional.empty();
		}
		try {
			InetAddress address = InetAddress.getByName(host.trim());
			return address.isAnyLocalAddress() ? Optional.empty() : Optional.of(uriHost(address));
		}
		catch (UnknownHostException ex) {
			throw new IllegalStateException("'server.address' must be an address of this host (was '" + host + "')",
					ex);
		}
	}

	/** Returns at least one address of this machine, with IPv4 addresses before IPv6. */
	private static List<String> ownHosts() {
		try {
			List<NetworkInterface> interfaces = Collections.list(NetworkInterface.getNetworkInterfaces());
			interfaces.sort(Comparator.comparingInt(NetworkInterface::getIndex));
			List<String> reachable = interfaces.stream()
				.filter(ParticipantAddress::isUp)
				.flatMap(NetworkInterface::inetAddresses)
				.filter((address) -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
				.sorted(Comparator.comparing((address) -> address instanceof Inet6Address))
				.map(ParticipantAddress::uriHost)
				.toList();
			// Resolving the host's name is the last resort, as it may query DNS.
			return reachable.isEmpty() ? List.of(uriHost(InetAddress.getLocalHost())) : reachable;
		}
		catch (IOException ex) {
			logger.warn(
					"Found no address at which other instances can reach this one ({}). Set 'sm.participant.address'",
					ex.getMessage());
			return List.of(InetAddress.getLoopbackAddress().getHostAddress());
		}
	}

	private static boolean isUp(NetworkInterface networkInterface) {
		try {
			return networkInterface.isUp() && !networkInterface.isLoopback();
		}
		catch (SocketException ex) {
			logger.debug("Cannot read network interface {}", networkInterface.getName(), ex);
			return false;
		}
	}

	/**
	 * Formats an address as the host of a URI, without an IPv6 scope such as {@code
	 * %eth0}.
	 */
	private static String uriHost(InetAddress address) {
		return inBrackets(address.getHostAddress().replaceAll("%.*", ""));
	}

	/**
	 * Adds the brackets that an IPv6 address needs in a URI. Kubernetes, for example,
	 * provides the address without them.
	 */
	private static String inBrackets(String host) {
		return (host.contains(":") && !host.startsWith("[")) ? "[" + host + "]" : host;
	}

}

package dev.sm.autoconfigure;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

import dev.sm.autoconfigure.properties.SmProperties;

import org.springframework.context.ApplicationContext;

/**
 * Diagnosis of the addresses of an unreachable store, because clients report their last
 * error and not its cause.
 */
final class StoreAddresses {

	private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

	private static final int MAX_ADDRESSES = 5;

	private StoreAddresses() {
	}

	/**
	 * Tries to connect to each address of the store, a second each.
	 * @return a sentence for each; empty for stores without a known address
	 */
	static String diagnose(ApplicationContext context) {
		return switch (CoordinationChoice.of(context).type()) {
			case ETCD -> diagnose(context.getBeanProvider(EtcdConnectionDetails.class)
				.stream()
				.flatMap((details) -> details.getEndpoints().stream())
				.map((endpoint) -> endpoint.getHost() + ":" + endpoint.getPort())
				.toList());
			case RAFT -> diagnose(context.getBean(SmProperties.class)
				.coordination()
				.raft()
				.peers()
				.stream()
				.map((peer) -> peer.substring(peer.indexOf('@') + 1).trim())
				.toList());
			case CONSUL, JDBC, REDIS, LOCAL -> "";
		};
	}

	static String diagnose(List<String> addresses) {
		return addresses.stream().limit(MAX_ADDRESSES).map(StoreAddresses::diagnose).collect(Collectors.joining(" "));
	}

	private static String diagnose(String address) {
		int colon = address.lastIndexOf(':');
		try (Socket socket = new Socket()) {
			InetAddress host = InetAddress.getByName(address.substring(0, colon));
			socket.connect(new InetSocketAddress(host, Integer.parseInt(address.substring(colon + 1))),
					(int) CONNECT_TIMEOUT.toMillis());
			return address + ": connection works.";
		}
		catch (UnknownHostException ex) {
			return address + ": unknown host.";
		}
		catch (ConnectException ex) {
			return address + ": connection refused. No server is listening there.";
		}
		catch (SocketTimeoutException ex) {
			return address + ": connection timed out. The host is down, or a firewall blocks it.";
		}
		catch (IOException | IllegalArgumentException ex) {
			return address + ": connection failed (" + ex.getMessage() + ").";
		}
	}

}

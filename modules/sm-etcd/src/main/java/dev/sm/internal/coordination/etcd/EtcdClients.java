package dev.sm.internal.coordination.etcd;

import java.net.URI;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

import javax.net.ssl.SSLContext;

import com.google.common.util.concurrent.MoreExecutors;
import dev.sm.internal.start.HostAndPort;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.resolver.IPNameResolver;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import org.jspecify.annotations.Nullable;

/**
 * Factory for the jetcd clients of a store.
 */
final class EtcdClients {

	/** The maximum size of a message, which fits many of the largest values. */
	private static final int MAX_MESSAGE_BYTES = 256 * 1024 * 1024;

	/** The shortest interval that gRPC accepts; an etcd member rejects less than 5 s. */
	private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

	private EtcdClients() {
	}

	/**
	 * Creates a client, which connects in the background.
	 * @param anonymous whether to connect without the configured user
	 */
	static Client open(EtcdCoordinationStore.Settings settings, boolean anonymous) {
		ClientBuilder builder = Client.builder()
			.target(target(settings.endpoints()))
			.maxInboundMessageSize(MAX_MESSAGE_BYTES)
			.connectTimeout(settings.requestTimeout())
			.keepaliveTime(KEEP_ALIVE)
			.keepaliveTimeout(settings.requestTimeout())
			.keepaliveWithoutCalls(false)
			.interceptor(new EtcdCalls())
			// the sending thread is never blocked: another one would only add a delay
			.executorService(MoreExecutors.newDirectExecutorService());
		if (settings.username() != null && settings.password() != null && !anonymous) {
			builder.user(EtcdMessages.bytes(settings.username())).password(EtcdMessages.bytes(settings.password()));
		}
		if (settings.endpoints().get(0).getScheme().equals("https")) {
			builder.sslContext(sslContext(settings.sslContext()));
		}
		Client client = builder.build();
		// loads most classes, which would otherwise delay the first request
		client.getKVClient();
		return client;
	}

	/**
	 * Returns the endpoints as a gRPC target. jetcd would build the same one from their
	 * URIs, but refuses hosts with underscores.
	 */
	private static String target(List<URI> endpoints) {
		return endpoints.stream()
			.map(HostAndPort::of)
			.map(String::valueOf)
			.distinct()
			.collect(Collectors.joining(",", IPNameResolver.SCHEME + ":///", ""));
	}

	private static SslContext sslContext(@Nullable SSLContext configured) {
		ApplicationProtocolConfig http2 = new ApplicationProtocolConfig(ApplicationProtocolConfig.Protocol.ALPN,
				ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
				ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT, List.of("h2"));
		return new JdkSslContext((configured != null) ? configured : defaultContext(), true, Http2SecurityUtil.CIPHERS,
				SupportedCipherSuiteFilter.INSTANCE, http2, ClientAuth.NONE, null, false);
	}

	private static SSLContext defaultContext() {
		try {
			return SSLContext.getDefault();
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("this JVM has no default TLS context", ex);
		}
	}

}

package dev.sm.internal.storage.redis;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Reconnector;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeUnavailableException;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.netty.util.NetUtil;

import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Listens to the announcements of one sentinel. When it names a new primary, the node's
 * connections to the old one are closed. Without that, writes would be lost after a
 * planned failover, because the old primary keeps accepting them for about ten seconds.
 */
final class SentinelSubscription extends RedisPubSubAdapter<byte[], byte[]>
		implements Reconnector.Connector<NodeConnection> {

	/** The event with which the sentinel that leads a failover names the new primary. */
	private static final String PROMOTED = "+promoted-slave";

	/** The event with which the other sentinels name the new primary. */
	private static final String SWITCHED = "+switch-master";

	private final String name;

	private final RedisClient client;

	private final RedisURI sentinel;

	private final String primary;

	private final OpenChannels channels;

	private final Reconnector<NodeConnection> reconnector;

	private SentinelSubscription(String node, RedisClient client, RedisURI sentinel, String primary,
			OpenChannels channels) {
		this.name = node + "/sentinel[" + sentinel.getHost() + ":" + sentinel.getPort() + "]";
		this.client = client;
		this.sentinel = sentinel;
		this.primary = primary;
		this.channels = channels;
		this.reconnector = new Reconnector<>(this.name, this, SharedClientResources.connecting(), Duration.ZERO);
	}

	/**
	 * Subscribes to all sentinels of a started factory, if it has any. Does not block.
	 */
	static List<SentinelSubscription> start(String node, LettuceConnectionFactory factory, OpenChannels channels) {
		RedisSentinelConfiguration server = factory.getSentinelConfiguration();
		if (server == null) {
			return List.of();
		}
		LettuceClientConfiguration settings = factory.getClientConfiguration();
		String primary = Objects.requireNonNull(Objects.requireNonNull(server.getMaster()).getName());
		List<SentinelSubscription> all = new ArrayList<>();
		server.getSentinels().forEach((sentinel) -> {
			RedisURI uri = RedisURI.Builder.redis(sentinel.getRequiredHost(), sentinel.getRequiredPort())
				.withSsl(settings.isUseSsl())
				.withVerifyPeer(settings.getVerifyMode())
				.withStartTls(settings.isStartTls())
				.withTimeout(settings.getCommandTimeout())
				.withAuthentication(settings.getRedisCredentialsProviderFactory()
					.orElseThrow()
					.createSentinelCredentialsProvider(server))
				.build();
			all.add(new SentinelSubscription(node, (RedisClient) factory.getRequiredNativeClient(), uri, primary,
					channels));
		});
		all.forEach((subscription) -> subscription.reconnector.getOrConnect());
		return List.copyOf(all);
	}

	/**
	 * Subscribes, and then asks for the current primary, because an announcement may have
	 * been missed. It also asks if subscribing fails. That is retried at least once a
	 * second, so a node whose user may not subscribe still follows a failover.
	 */
	@Override
	public CompletionStage<NodeConnection> connect() {
		return open().thenCompose((connection) -> Heartbeat.start(connection, this.sentinel.getTimeout(), this::open)
			.thenCompose(this::subscribe)
			.whenComplete((subscribed, error) -> {
				askForPrimary();
				if (error != null) {
					release(connection);
				}
			}));
	}

	private CompletionStage<NodeConnection> open() {
		return this.client.connectPubSubAsync(ByteArrayCodec.INSTANCE, this.sentinel).thenApply(NodeConnection::new);
	}

	private CompletionStage<NodeConnection> subscribe(NodeConnection connection) {
		var messages = (StatefulRedisPubSubConnection<byte[], byte[]>) connection.lettuce();
		messages.addListener(this);
		return messages.async()
			.subscribe(Utf8.bytes(PROMOTED), Utf8.bytes(SWITCHED))
			.thenApply((subscribed) -> connection);
	}

	private void askForPrimary() {
		this.client.connectSentinelAsync(StringCodec.UTF8, this.sentinel)
			.thenCompose((connection) -> connection.async()
				.getMasterAddrByName(this.primary)
				.whenComplete((address, error) -> connection.closeAsync()))
			.thenAccept((address) -> {
				if (address instanceof InetSocketAddress server) {
					resolve(server.getHostString(), server.getPort()).thenAccept(this.channels::closeExcept);
				}
			});
	}

	@Override
	public void message(byte[] event, byte[] message) {
		String[] words = Utf8.text(message).split(" ", -1);
		// PROMOTED has "slave NAME NEW-HOST NEW-PORT @ PRIMARY OLD-HOST OLD-PORT".
		// SWITCHED has "PRIMARY OLD-HOST OLD-PORT NEW-HOST NEW-PORT".
		boolean promoted = PROMOTED.equals(Utf8.text(event));
		int primaryAt = promoted ? 5 : 0;
		int newAt = promoted ? 2 : 3;
		if (words[primaryAt].equals(this.primary)) {
			resolve(words[primaryAt + 1], Integer.parseInt(words[primaryAt + 2]))
				.thenAcceptBoth(resolve(words[newAt], Integer.parseInt(words[newAt + 1])), (old, next) -> {
					this.channels.demote(old);
					this.channels.closeExcept(next);
				});
		}
	}

	private CompletableFuture<Set<SocketAddress>> resolve(String host, int port) {
		// Use the client's resolver, because the application may map the addresses that
		// sentinels announce to others.
		InetSocketAddress mapped = (InetSocketAddress) this.client.getResources()
			.socketAddressResolver()
			.resolve(RedisURI.create(host, port));
		boolean blocks = NetUtil.createByteArrayFromIpAddressString(mapped.getHostString()) == null;
		return CompletableFuture.supplyAsync(() -> addresses(mapped),
				blocks ? SharedClientResources.connecting() : Runnable::run);
	}

	private static Set<SocketAddress> addresses(InetSocketAddress server) {
		Set<SocketAddress> all = new HashSet<>();
		try {
			for (InetAddress address : InetAddress.getAllByName(server.getHostString())) {
				all.add(new InetSocketAddress(address, server.getPort()));
			}
		}
		catch (UnknownHostException ex) {
			// The set stays empty, so no channel counts as leading to this server.
		}
		return all;
	}

	@Override
	public NodeUnavailableException notConnected(Throwable error) {
		return new NodeUnavailableException(
				"node '" + this.name + "' cannot subscribe to switches: " + Futures.unwrap(error).getMessage(), error);
	}

	@Override
	public void onConnected(NodeConnection connection) {
		connection.channel().closeFuture().addListener((closed) -> this.reconnector.onConnectionLost(connection));
	}

	@Override
	public void release(NodeConnection connection) {
		connection.close();
	}

	/** Stops reconnecting. The client closes the connection. */
	void close() {
		this.reconnector.close();
	}

}

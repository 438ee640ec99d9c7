package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.concurrent.TimeoutScheduler;
import dev.sm.internal.storage.ResponseThread;
import io.lettuce.core.event.DefaultEventPublisherOptions;
import io.lettuce.core.metrics.CommandLatencyRecorder;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import org.jspecify.annotations.Nullable;

/**
 * The threads that all Redis nodes of this JVM share. Lettuce's threads are
 * reference-counted: they start when the first node connects, and end when the last one
 * is closed. A separate pool opens connections. Thread-safe.
 */
final class SharedClientResources {

	/** Runs the steps of connecting that block: loading the client, and DNS lookups. */
	private static final Executor connecting = Threads.cachedPool(Threads.numbered("sm-redis-connect"),
			Duration.ofMillis(200));

	private static @Nullable ClientResources resources;

	private static volatile TimeoutScheduler deadlines = newDeadlines();

	private static int users;

	private SharedClientResources() {
	}

	static Executor connecting() {
		return connecting;
	}

	static TimeoutScheduler deadlines() {
		return deadlines;
	}

	private static TimeoutScheduler newDeadlines() {
		return new TimeoutScheduler("sm-redis-deadlines", System::nanoTime);
	}

	static synchronized ClientResources acquire() {
		if (resources == null) {
			resources = ClientResources.builder()
				.threadFactoryProvider(ResponseThreads::new)
				.nettyCustomizer(new Handlers(null))
				.commandLatencyRecorder(CommandLatencyRecorder.disabled())
				.reconnectDelay(
						Delay.exponential(Duration.ofMillis(50), Duration.ofSeconds(1), 2, TimeUnit.MILLISECONDS))
				.build();
		}
		users++;
		return resources;
	}

	/**
	 * Combines the settings of an application's resources with the shared threads. The
	 * application's threads may end before a node does, and are not marked as
	 * {@link ResponseThread}.
	 */
	static ClientResources combine(ClientResources application, ClientResources shared) {
		ClientResources combined = application.mutate()
			.eventLoopGroupProvider(shared.eventLoopGroupProvider())
			.eventExecutorGroup(shared.eventExecutorGroup())
			.timer(shared.timer())
			.commandLatencyRecorder(application.commandLatencyRecorder())
			.commandLatencyPublisherOptions(DefaultEventPublisherOptions.disabled())
			.nettyCustomizer(new Handlers(application.nettyCustomizer()))
			.build();
		// The combined resources only borrow their threads, so this stops none. It avoids
		// Lettuce's warning about resources that were never shut down.
		combined.shutdown();
		return combined;
	}

	static synchronized void release() {
		users--;
		if (users == 0 && resources != null) {
			resources.shutdown(0, 2, TimeUnit.SECONDS);
			resources = null;
			deadlines.close();
			deadlines = newDeadlines();
		}
	}

	/**
	 * Customizer that adds the handlers of a node's channel.
	 */
	private static final class Handlers implements NettyCustomizer {

		/** The maximum number of commands that are flushed with one system call. */
		private static final int MAX_COMMANDS = 64;

		/** The application's own customizer, or {@code null}. */
		private final @Nullable NettyCustomizer application;

		Handlers(@Nullable NettyCustomizer application) {
			this.application = application;
		}

		@Override
		public void afterBootstrapInitialized(Bootstrap bootstrap) {
			if (this.application != null) {
				this.application.afterBootstrapInitialized(bootstrap);
			}
		}

		@Override
		public void afterChannelInitialized(Channel channel) {
			channel.pipeline().addFirst(new FlushConsolidationHandler(MAX_COMMANDS, true));
			channel.pipeline().addLast(new NodeConnection.ChannelFinder());
			if (this.application != null) {
				this.application.afterChannelInitialized(channel);
			}
		}

	}

	/** Factory of Netty threads that are marked as {@link ResponseThread}. */
	private static final class ResponseThreads extends DefaultThreadFactory {

		private ResponseThreads(String name) {
			super(name, true);
		}

		@Override
		protected Thread newThread(Runnable task, String name) {
			return new NettyThread(task, name);
		}

	}

	/** Netty thread that receives responses. */
	private static final class NettyThread extends FastThreadLocalThread implements ResponseThread {

		private NettyThread(Runnable task, String name) {
			super(task, name);
		}

	}

}

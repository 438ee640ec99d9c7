package dev.sm.autoconfigure.routing;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

import javax.net.ssl.SSLContext;

import dev.sm.autoconfigure.DriverWiring;
import dev.sm.autoconfigure.Identity;
import dev.sm.autoconfigure.properties.RoutingProperties;
import dev.sm.autoconfigure.properties.RoutingPropertyChecks;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Keys;
import dev.sm.internal.coordination.session.SharedSecret;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.operations.diagnostics.SslBundleCheck;
import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.routing.RoutingChanges;
import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.forward.ForwardSettings;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.ForwardingSigner;
import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.internal.routing.forward.PathRoute;
import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.internal.routing.key.RequestKey;
import dev.sm.shard.Shard;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.util.StringUtils;

/**
 * Parts of request forwarding that all kinds of web server use. They are one bean,
 * because each bean adds to the startup time. Thread-safe.
 */
final class Forwarding implements DriverWiring, ShardCallInterceptor, SmartInitializingSingleton, DisposableBean {

	private static final int MAX_HANDSHAKES = 32;

	final ServedShards served;

	final OpenStreams streams = new OpenStreams();

	final ForwardingSigner marks;

	private final RoutingChanges changes = new RoutingChanges();

	private final RoutingProperties.Forward properties;

	private final String service;

	private final String secretKey;

	private final CoordinationStore store;

	private final ApplicationContext context;

	private volatile @Nullable SharedSecret secret;

	private volatile @Nullable TargetResolver services;

	private volatile @Nullable Forwarder forwarder;

	Forwarding(SmProperties properties, CoordinationStore store, ApplicationContext context) {
		this.properties = properties.routing().forward();
		this.service = Identity.service(properties, context.getEnvironment());
		this.secretKey = Keys.child(Keys.child(properties.coordination().prefix(), this.service), "secret");
		this.store = store;
		this.context = context;
		this.marks = new ForwardingSigner(this::secrets, System::currentTimeMillis);
		this.served = new ServedShards(this.changes, System::nanoTime, this.properties.drainTimeout().toNanos());
		this.served.whenLeaving(this.streams);
	}

	/**
	 * Reads the secret and the whole service, so that no request has to wait for them.
	 */
	@Override
	public void connect(ShardingRuntime driver) {
		SharedSecret secret = new SharedSecret(this.store, this.secretKey);
		secret.start();
		this.secret = secret;
		driver.addListener(this.changes::changed);
		driver.manager(this.service).describe();
	}

	/** Without ownership, nobody forwards to this instance, so no signature is valid. */
	private List<String> secrets() {
		SharedSecret secret = this.secret;
		return (secret != null) ? secret.secrets() : List.of(UUID.randomUUID().toString());
	}

	/**
	 * Returns the services, which are created for the first request with a key. It holds
	 * no lock, because it may wait for Spring's lock to create beans.
	 */
	TargetResolver services() {
		TargetResolver known = this.services;
		if (known == null) {
			known = BeanServices.of(this.service, this.context);
			this.services = known;
		}
		return known;
	}

	/** Fails the start if the configuration is invalid. */
	@Override
	public void afterSingletonsInstantiated() {
		routes();
		if (StringUtils.hasText(this.properties.ssl().bundle())) {
			forwarder();
		}
	}

	@Override
	public byte @Nullable [] intercept(Event event, Shard shard, Call call) throws Exception {
		return this.served.intercept(event, shard, call);
	}

	/** Returns the forwarder, which is created when the first request needs it. */
	Forwarder forwarder() {
		Forwarder known = this.forwarder;
		return (known != null) ? known : createForwarder(services(), tls(),
				this.context.getBeanProvider(ObservationRegistry.class).getIfUnique(() -> ObservationRegistry.NOOP));
	}

	private synchronized Forwarder createForwarder(TargetResolver services, @Nullable SSLContext tls,
			ObservationRegistry observations) {
		if (this.forwarder == null) {
			RoutingProperties.Forward forward = this.properties;
			ForwardSettings settings = new ForwardSettings(forward.enabled(), forward.ownerWait(), forward.timeout(),
					forward.connectTimeout(), forward.maxHops(), handshakes(), forward.exposeOwner());
			this.forwarder = new Forwarder(services, this.served, this.changes, this.marks, settings, tls,
					observations);
		}
		return this.forwarder;
	}

	/** Tells the forwarder, if there is one, that the web server stops next. */
	void leave() {
		Optional.ofNullable(this.forwarder).ifPresent(Forwarder::leave);
	}

	@Override
	public void destroy() {
		Optional.ofNullable(this.forwarder).ifPresent(Forwarder::close);
		Optional.ofNullable(this.secret).ifPresent(SharedSecret::close);
	}

	/**
	 * The maximum number of concurrent handshakes, which leaves most threads of the web
	 * server free.
	 */
	private int handshakes() {
		int threads = this.context.getEnvironment().getProperty("server.tomcat.threads.max", Integer.class, 200);
		return Math.max(1, Math.min(MAX_HANDSHAKES, threads / 4));
	}

	/** Returns the configured routes. */
	List<PathRoute> routes() {
		List<PathRoute> routes = new ArrayList<>();
		this.properties.routes().forEach((name, route) -> {
			KeyRoute keyRoute = new KeyRoute(route.service(), RequestKey.parse(String.valueOf(route.key())),
					route.shardId(), false, route.idempotencyKey());
			try {
				routes.add(PathRoute.of(String.valueOf(route.path()), keyRoute));
			}
			catch (IllegalArgumentException ex) {
				throw InvalidPropertyException.of(RoutingPropertyChecks.ROUTES + name + ".path", route.path(),
						"a pattern such as '/carts/{id}'");
			}
		});
		return routes;
	}

	private @Nullable SSLContext tls() {
		String bundle = this.properties.ssl().bundle();
		SslBundles sslBundles = this.context.getBeanProvider(SslBundles.class).getIfAvailable();
		return StringUtils.hasText(bundle)
				? SslBundleCheck.requireBundle(RoutingPropertyChecks.FORWARD + "ssl.bundle", bundle, sslBundles)
					.getBundle(bundle)
					.createSslContext()
				: null;
	}

}

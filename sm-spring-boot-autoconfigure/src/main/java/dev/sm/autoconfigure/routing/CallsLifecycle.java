package dev.sm.autoconfigure.routing;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

import dev.sm.autoconfigure.properties.PeersProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration.Declarations;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.call.Calls;
import dev.sm.internal.call.KeyedMethods;
import dev.sm.internal.call.Notifier;
import dev.sm.internal.call.Peers;
import dev.sm.internal.call.RegisteredOwners;
import dev.sm.internal.call.RunningCalls;
import dev.sm.internal.call.ServedShards;
import dev.sm.internal.call.Startup;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.operator.KeyCommandHandler;
import dev.sm.internal.ownership.lifecycle.ParticipantAddress;
import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.peer.Instances;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.PeerDirectory;
import dev.sm.internal.peer.PortService;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.state.StateRuntime;
import dev.sm.json.ValueMapper;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedStates;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.thread.Threading;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/**
 * Starts and stops the calls of keyed methods, and their port, with the application.
 * Calls work before the web server takes its first request, and until it has finished its
 * last one. An application with only handlers and jobs opens the port too, so that the
 * other instances notice its crash immediately.
 */
final class CallsLifecycle implements SmartLifecycle, Notifier, Peers {

	private static final Peer NO_KEYED_METHODS = () -> (request) -> Reply.of(Reply.Outcome.NOT_HERE,
			"the owner's release has no keyed methods");

	private final ApplicationContext context;

	private volatile @Nullable Calls calls;

	/** Null if this instance has opened no port. */
	private volatile @Nullable PeerDirectory directory;

	/** Undoes the start; {@code null} while this is not running. */
	private volatile @Nullable Runnable closer;

	/**
	 * Takes only the context. The beans that calls need are looked up at the start,
	 * because they in turn need all other beans to exist.
	 */
	CallsLifecycle(ApplicationContext context) {
		this.context = context;
	}

	Calls calls() {
		Calls calls = this.calls;
		if (calls == null) {
			throw new OwnerUnavailableException("A keyed method was not executed, because the application has not "
					+ "started yet, or has stopped. Move a call in a constructor or @PostConstruct to an ApplicationRunner");
		}
		return calls;
	}

	Instances instances() {
		PeerDirectory directory = this.directory;
		return (directory != null) ? directory.instances() : Instances.ALONE;
	}

	List<PortService> services() {
		return this.context.getBeanProvider(PortService.class).stream().toList();
	}

	@Override
	public void notifyOwner(String service, String shardId, String notice) {
		Calls calls = this.calls;
		if (calls != null) {
			calls.notifier().notifyOwner(service, shardId, notice);
		}
	}

	@Override
	public Map<String, Peer> byParticipant() {
		Map<String, Peer> peers = new HashMap<>();
		instances().others().values().forEach((other) -> peers.put(other.name(), other.peer()));
		peers.put(this.context.getBean(ShardingRuntime.class).participantId(), withKeyCommands(NO_KEYED_METHODS));
		return peers;
	}

	@Override
	public boolean hasKeyedWork() {
		return !this.context.getBean(Declarations.class).all().isEmpty()
				|| !this.context.getBean(MessageRuntime.class).names().isEmpty();
	}

	/**
	 * Whether the application's own threads use the port. Messages also arrive without
	 * it.
	 */
	boolean isUsedByTheApplication() {
		return !this.context.getBean(Declarations.class).all().isEmpty() || !services().isEmpty();
	}

	@Override
	public void start() {
		MessageRuntime messages = this.context.getBean(MessageRuntime.class);
		Declarations declarations = this.context.getBean(Declarations.class);
		SmProperties properties = this.context.getBean(SmProperties.class);
		ShardingRuntime runtime = this.context.getBean(ShardingRuntime.class);
		boolean sharedStore = !this.context.getBean(StoreDescription.class).local();
		if (Objects.equals(properties.peers().port(), -1)) {
			if (sharedStore && !services().isEmpty()) {
				throw new StartFailureException(
						"'sm.peers.port' is -1, but the application has sm-backplane, which reaches the other instances only through that port.",
						"Remove 'sm.peers.port'.");
			}
			if (!declarations.all().isEmpty()) {
				throw new StartFailureException(
						"'sm.peers.port' is -1, but the application has keyed methods, whose calls need that port.",
						"Remove 'sm.peers.port'.");
			}
		}
		else if (hasKeyedWork()) {
			startCalls(declarations, messages, properties, runtime);
		}
		else if (!services().isEmpty() || (mayOwnShards(properties) && sharedStore)) {
			openPortWithoutCalls(properties, runtime);
		}
	}

	private boolean mayOwnShards(SmProperties properties) {
		return properties.participant().enabled() && this.context.getBean(ShardingRuntime.class).mayOwn();
	}

	/**
	 * Opens the port only so that other instances can detect a crash of this one, reach
	 * its backplane, and pass on the requests of operators. It refuses all calls, and so
	 * works without a JSON library.
	 */
	private void openPortWithoutCalls(SmProperties properties, ShardingRuntime runtime) {
		ExecutorService threads = Threads.cachedPool("sm-call");
		PeerDirectory peers = join(runtime, peerSettings(properties, Set.of()), NO_KEYED_METHODS, threads);
		this.closer = () -> {
			peers.close();
			threads.shutdown();
		};
	}

	private void startCalls(Declarations declarations, MessageRuntime messages, SmProperties properties,
			ShardingRuntime runtime) {
		KeyedMethods methods = new KeyedMethods(declarations.all(), this.context.getBean(ShardRouter.class),
				(service) -> runtime.settings(service).count() > 0, this.context.getBean(ValueMapper.class),
				this.context);
		// The result is not needed. Describing a service makes this instance track the
		// owners of all its shards from now on, which routing needs.
		declarations.services().forEach((service) -> runtime.manager(service).describe());
		PeerDirectory.Settings settings = peerSettings(properties, declarations.services());
		Calls calls = new Calls(methods, this.context.getBean(ServedShards.class),
				this.context.getBean(RunningCalls.class),
				new Calls.Settings(properties.calls().timeout(), properties.calls().concurrency(),
						Threading.VIRTUAL.isActive(this.context.getEnvironment()), this.context.getClassLoader(),
						new Startup(runtime::startupStage, runtime::markCalling)),
				this.context.getBeanProvider(ObservationRegistry.class).getIfUnique(() -> ObservationRegistry.NOOP),
				this.context.getBean(KeyTraffic.class), messages::onNotice,
				(self, threads) -> new RegisteredOwners(runtime, join(runtime, settings, self, threads)));
		this.calls = calls;
		this.closer = calls::close;
	}

	private PeerDirectory join(ShardingRuntime runtime, PeerDirectory.Settings settings, Peer self,
			ExecutorService threads) {
		PeerDirectory directory = PeerDirectory.join(runtime, settings, withServices(withKeyCommands(self)), threads);
		this.directory = directory;
		return directory;
	}

	private Peer withServices(Peer calls) {
		Map<String, PortService> services = services().stream()
			.collect(Collectors.toMap(PortService::target, Function.identity()));
		return () -> (request) -> {
			PortService service = services.get(request.target());
			return (service != null) ? service.handle(request) : calls.exchange(request);
		};
	}

	/** Each instance takes these commands, even if only another one has the console. */
	private Peer withKeyCommands(Peer calls) {
		return new KeyCommandHandler(calls, this.context.getBean(ShardingRuntime.class),
				this.context.getBean(StateRuntime.class), () -> this.context.getBean(KeyedStates.class),
				this.context.getBean(KeyTraffic.class));
	}

	private PeerDirectory.Settings peerSettings(SmProperties properties, Set<String> keyedServices) {
		PeersProperties peers = properties.peers();
		Duration timeout = properties.calls().timeout();
		Environment environment = this.context.getEnvironment();
		String service = properties.determineService(environment);
		JobRuntime jobs = this.context.getBean(JobRuntime.class);
		Optional<Timeline> timeline = Optional
			.ofNullable(this.context.getBeanProvider(Timeline.class).getIfAvailable());
		Consumer<Map<String, String>> crashListener = (participants) -> {
			jobs.setCrashedSessions(participants.keySet());
			timeline.ifPresent((each) -> each.crashed(participants, PeerDirectory.CRASH_CONFIRMATION_TIMEOUT));
		};
		Set<String> features = services().stream()
			.flatMap((each) -> each.features().stream())
			.collect(Collectors.toCollection(HashSet::new));
		if (!mayOwnShards(properties)) {
			features.add(PeerDirectory.NO_SHARDS);
		}
		Duration sessionTtl = properties.coordination().sessionTtl();
		if (this.context.getBean(StoreDescription.class).local()) {
			// The store is local to this JVM, so only other application contexts in it
			// can call, and the port need not be reachable from outside.
			InetAddress loopback = InetAddress.getLoopbackAddress();
			return new PeerDirectory.Settings(service, keyedServices, features, loopback, peers.port(),
					List.of(loopback.getHostAddress()), null, timeout, sessionTtl, crashListener);
		}
		String address = Objects.requireNonNullElse(peers.address(), "");
		int colon = address.lastIndexOf(':');
		List<String> hosts = (colon > 0) ? List.of(address.substring(0, colon))
				: ParticipantAddress.hosts(properties.participant().address(), environment);
		// Bind the port to 'server.address' only if that is also the advertised address.
		// Behind a proxy it is often 127.0.0.1, where no other host could connect.
		InetAddress bound = hosts.equals(ParticipantAddress.hosts(null, environment))
				? Binder.get(environment).bind("server.address", InetAddress.class).orElse(null) : null;
		return new PeerDirectory.Settings(service, keyedServices, features, bound, peers.port(), hosts,
				(colon > 0) ? Integer.valueOf(address.substring(colon + 1)) : null, timeout, sessionTtl, crashListener);
	}

	@Override
	public void stop() {
		Runnable closer = this.closer;
		this.calls = null;
		this.closer = null;
		if (closer != null) {
			closer.run();
		}
	}

	@Override
	public boolean isRunning() {
		return this.closer != null;
	}

	@Override
	public int getPhase() {
		return ShutdownPhases.CALLS;
	}

}

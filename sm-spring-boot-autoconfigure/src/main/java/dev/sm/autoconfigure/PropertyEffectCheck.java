package dev.sm.autoconfigure;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.CacheProperties.Node;
import dev.sm.autoconfigure.properties.CacheProperties.Pool;
import dev.sm.autoconfigure.properties.CacheProperties.PoolType;
import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.ShardsProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.handler.OnShardLoad;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardIds;
import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.ownership.ApplicationClasses;
import dev.sm.internal.ownership.lifecycle.TestMode;
import dev.sm.internal.state.keyed.MemoryStates;
import dev.sm.state.KeyedStates;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.web.context.reactive.ReactiveWebApplicationContext;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Finds properties that have no effect. One that contradicts the dependencies, the
 * handlers or another property fails the start. One that a profile, a test or another
 * instance may need is a warning.
 */
final class PropertyEffectCheck implements SmartInitializingSingleton {

	private static final boolean FAIL = true;

	private static final boolean WARN = false;

	private static final String SHARDS = "sm.shards.";

	private static final String STORES = "sm.coordination.";

	private static final String ADD_STARTER = "Add org.springframework.boot:spring-boot-starter-";

	private final SmProperties properties;

	private final ConfigurableApplicationContext context;

	private final Binder binder;

	private final ChangedProperties changed;

	PropertyEffectCheck(SmProperties properties, ConfigurableApplicationContext context) {
		this.properties = properties;
		this.context = context;
		this.binder = Binder.get(context.getEnvironment());
		this.changed = new ChangedProperties(properties, this.binder);
	}

	void checkConfiguration() {
		// first, because nothing else is wrong with a store that is not used
		checkStores();
		checkSwitches();
		checkWeb();
		checkLibraries();
		this.properties.cache()
			.pools()
			.forEach((name, pool) -> checkPool(PoolSettingsMapper.PREFIX + name + ".", pool));
		this.properties.routing()
			.services()
			.keySet()
			.forEach((name) -> checkZone("sm.routing.services." + name + ".", "zone-affinity"));
		this.changed.checkValues();
	}

	private void checkStores() {
		CoordinationType used = CoordinationChoice.of(this.context).type();
		Map.of(CoordinationType.ETCD, "etcd", CoordinationType.RAFT, "raft", CoordinationType.JDBC,
				"jdbc.poll-interval")
			.forEach((type, names) -> {
				if (type != used) {
					this.changed.report(WARN, STORES, names, "coordination is " + CoordinationChoice.text(used),
							"Set 'sm.coordination.type' to " + CoordinationChoice.text(type));
				}
			});
		if (this.properties.coordination().etcd().endpoints().stream().noneMatch((url) -> url.contains("https:"))) {
			// connection details replace these properties
			this.changed.report(this.context.getBeanNamesForType(PropertiesEtcdConnectionDetails.class).length > 0,
					STORES, "etcd.ssl", "the endpoints do not use TLS", "Begin them with 'https'");
		}
		Collection<Pool> pools = this.properties.cache().pools().values();
		if (pools.isEmpty()
				? used != CoordinationType.JDBC || (has(ServerConnectionFactory.DETAILS)
						&& ApplicationRedis.isConfigured(this.context.getBeanFactory(), this.context.getEnvironment()))
				: pools.stream()
					.flatMap((pool) -> pool.nodes().values().stream())
					.noneMatch((node) -> node.url() == null || hasScheme(node, "jdbc:"))) {
			this.changed.report(WARN, "sm.cache.", "jdbc", "no node is a database", "Give a node a jdbc: URL");
			if (used != CoordinationType.JDBC && BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.context,
					DataSource.class, true, false).length == 0) {
				this.changed.report(WARN, STORES, "jdbc", "the application has no DataSource", "Add one");
			}
		}
	}

	private void checkSwitches() {
		for (String key : List.of("sm.console.enabled", "sm.pushgateway.enabled", "sm.pushgateway.register",
				STORES + "raft.http.enabled")) {
			String value = this.context.getEnvironment().getProperty(key, "false");
			// conditions do not understand 'yes' and 'off', although the binder does
			PropertyChecks.require(value.matches("(?i)true|false"), key, value, "true or false");
		}
		checkSwitch(WARN, this.properties.console().enabled(), "sm.", "console", "console.path console.read-only");
		checkSwitch(FAIL, this.properties.pushgateway().enabled(), "sm.", "pushgateway", "pushgateway");
		checkSwitch(WARN, this.properties.coordination().raft().http().enabled(), STORES, "raft.http", "raft.http");
	}

	private void checkSwitch(boolean fatal, boolean enabled, String prefix, String group, String names) {
		if (!enabled) {
			this.changed.report(fatal, prefix, names, "'" + prefix + group + ".enabled' is not set",
					"Set '" + prefix + group + ".enabled' to true or false");
		}
	}

	private void checkWeb() {
		boolean mvc = has("org.springframework.web.servlet.DispatcherServlet");
		boolean reactive = this.context instanceof ReactiveWebApplicationContext;
		String pages = "console.enabled pushgateway.enabled coordination.raft.http.enabled";
		if (!mvc || reactive) {
			this.changed.report(FAIL, "sm.", pages,
					"it needs Spring MVC, and the application " + (reactive ? "runs on WebFlux" : "does not have it"),
					mvc ? "Set 'spring.main.web-application-type' to servlet" : ADD_STARTER + "webmvc");
		}
		// state moves with 'ssl' and 'connect-timeout' without a web server too
		String forwarding = "routes owner-wait timeout drain-timeout shutdown-grace-period expose-owner";
		if (!mvc && !has("org.springframework.web.reactive.DispatcherHandler")) {
			this.changed.report(FAIL, "sm.routing.forward.", "routes",
					"the application has neither Spring MVC nor WebFlux",
					ADD_STARTER + "webmvc or spring-boot-starter-webflux");
		}
		if (!reactive && this.context.getBeanFactory().getRegisteredScope("session") == null) {
			String reason = "the application runs without a web server";
			String fix = "Add a web starter, change 'spring.main.web-application-type'";
			this.changed.report(WARN, "sm.", pages, reason, fix);
			this.changed.report(WARN, "sm.routing.forward.", forwarding, reason, fix);
		}
	}

	private void checkLibraries() {
		if (this.properties.pushgateway().enabled()
				&& !ClientLibrary.GATEWAY.isPresent(this.context.getClassLoader())) {
			throw ClientLibrary.GATEWAY.missing("sm.pushgateway.enabled", "true");
		}
		if (!this.context.containsBean("smGatewayRegistration")) {
			this.changed.report(WARN, "sm.pushgateway.", "check-interval", "no Pushgateway is registered in Consul",
					"Enable Spring Cloud Consul and 'sm.pushgateway.register'");
		}
		if (!has("org.springframework.security.core.context.SecurityContextHolder")) {
			this.changed.report(FAIL, "sm.console.", "operator-role", "Spring Security is missing",
					ADD_STARTER + "security");
		}
		String exposed = "management.endpoints.web.exposure.include";
		// 'jobs' and 'migration' may be older than sm in this application
		if (!has("org.springframework.boot.actuate.endpoint.annotation.Endpoint")
				&& !Collections.disjoint(List.of("shards", "continuum"),
						this.binder.bind(exposed, Bindable.listOf(String.class)).orElseGet(List::of))) {
			throw new InvalidPropertyException(exposed,
					"'" + exposed + "' names an endpoint of sm, but Actuator is missing.",
					ADD_STARTER + "actuator, or remove '" + exposed + "'.");
		}
	}

	private void checkPool(String prefix, Pool pool) {
		checkSwitch(WARN, pool.nearCache().enabled(), prefix, "near-cache", "near-cache");
		boolean sharded = pool.type() == PoolType.SHARDED;
		String reason = "the pool is " + (sharded ? "sharded" : "replicated");
		String fix = "Set '" + prefix + "type' to " + (sharded ? "replicated" : "sharded");
		this.changed.report(FAIL, prefix, sharded ? "write read repair.warm-up" : "on-change migration failover-ttl",
				reason, fix);
		if (sharded && !StringUtils.hasText(pool.failoverPool())) {
			this.changed.report(FAIL, prefix, "failover-ttl repair", "the pool is sharded and has no failover pool",
					"Set '" + prefix + "failover-pool'");
		}
		pool.nodes().forEach((id, node) -> {
			String ofNode = prefix + "nodes." + id + ".";
			if (sharded) {
				this.changed.report(WARN, ofNode, "zone", reason, fix);
			}
			checkZone(ofNode, "zone");
			if ((hasScheme(node, "redis:") || hasScheme(node, "redis-sentinel:"))
					&& node.readFrom().stream().noneMatch((url) -> url.contains("rediss"))) {
				this.changed.report(FAIL, ofNode, "ssl", "the URL of the node does not use TLS",
						"Begin the URL with 'rediss'");
			}
			if (hasScheme(node, "memory:")) {
				this.changed.report(WARN, ofNode, "username password ssl", "the node is in memory", "Change its URL");
			}
		});
		if (!pool.nodes().isEmpty() && pool.nodes().values().stream().allMatch((node) -> hasScheme(node, "memory:"))) {
			this.changed.report(WARN, prefix, "near-cache.enabled", "all nodes are in memory", "Use Redis nodes");
		}
	}

	private void checkZone(String prefix, String name) {
		if (this.properties.participant().zone().isEmpty()) {
			this.changed.report(WARN, prefix, name, "this instance has no zone", "Set 'sm.participant.zone'");
		}
	}

	/**
	 * Compares the properties of shards with the beans.
	 * @param owned the services whose shards this instance can own
	 */
	void checkShards(ShardHandlers handlers, Set<String> owned, boolean mayOwn) {
		if (!this.properties.participant().enabled()) {
			if (CoordinationChoice.of(this.context).type() == CoordinationType.LOCAL
					&& TestMode.of(this.context) == TestMode.NONE) {
				LoggerFactory.getLogger(PropertyEffectCheck.class)
					.warn("No instance owns shards or runs jobs: 'sm.participant.enabled' is false, and coordination is local. Use the store of the other instances");
			}
			return;
		}
		checkIds(handlers);
		checkState(handlers);
		this.properties.shards()
			.services()
			.keySet()
			.stream()
			.filter((name) -> !owned.contains(name))
			.forEach((name) -> this.changed.report(WARN, SHARDS + "services." + name + ".",
					"ownership handler-timeout on-drop-timeout", "the service has no handler",
					"Add a bean with @ShardHandler(\"" + name + "\")"));
		if (!mayOwn) {
			this.changed.report(WARN, "sm.",
					"participant.weight participant.max-shards participant.tags shards.handler-timeout shards.on-drop-timeout",
					"this instance owns no shards", "Add a @ShardHandler, a job or a @ShardKey");
		}
		if (handlers.servicesWith(OnShardLoad.class).isEmpty()
				&& this.context.getBean(OwnedServices.class).programs().isEmpty()) {
			this.changed.report(WARN, "sm.balance.", "load-half-life load-max-age", "no handler reports a load",
					"Add an @OnShardLoad method");
		}
	}

	private void checkIds(ShardHandlers handlers) {
		Set<String> named = handlers.servicesWith(ShardIds.class);
		ShardsProperties shards = this.properties.shards();
		boolean inherited = shards.services()
			.entrySet()
			.stream()
			.anyMatch((service) -> service.getValue().count() == null && !named.contains(service.getKey()));
		if (!inherited && named.contains(this.properties.determineService(this.context.getEnvironment()))) {
			refuseCount(SHARDS, shards.count());
		}
		if (named.isEmpty()) {
			reportRefresh(SHARDS);
		}
		shards.services().forEach((name, service) -> {
			String prefix = SHARDS + "services." + name + ".";
			if (named.contains(name)) {
				refuseCount(prefix, Objects.requireNonNullElse(service.count(), 0));
			}
			else {
				reportRefresh(prefix);
			}
		});
	}

	private void refuseCount(String prefix, int count) {
		if (count > 0) {
			this.changed.report(FAIL, prefix, "count", "a @ShardIds method names the shards of this service",
					"Give the handler another service with @ShardHandler(\"name\")");
		}
	}

	private void reportRefresh(String prefix) {
		this.changed.report(WARN, prefix, "refresh-interval max-removal", "there is no @ShardIds method to ask",
				"Add one to the @ShardHandler");
	}

	private void checkState(ShardHandlers handlers) {
		if (!this.context.getBean(MemoryStates.class).isUsed()) {
			// without any handler, this may be a profile that leaves them out
			boolean complete = !handlers.services().isEmpty() && !TestMode.of(this.context).lacksBeans();
			// a bean that has KeyedStates may declare its state later
			boolean fatal = complete && Stream.of(this.context.getBeanNamesForType(KeyedStates.class))
				.allMatch((name) -> this.context.getBeanFactory().getDependentBeans(name).length == 0);
			if (handlers.servicesWith(OnShardSnapshot.class).isEmpty()) {
				this.changed.report(fatal, SHARDS, "snapshot-interval", "no handler has an @OnShardSnapshot method",
						"Add one, use KeyedStates.inMemory");
			}
			if (handlers.stateful().isEmpty()) {
				// after a rollback, fixed shards pass keyed states on through the store
				boolean fixed = this.context.getBean(OwnedServices.class)
					.settings(this.properties.determineService(this.context.getEnvironment()))
					.count() > 0;
				this.changed.report(fatal && !fixed, SHARDS, "state-store",
						"no handler leaves a state"
								+ (fixed ? " (it still keeps the keyed states of other releases)" : ""),
						"Return the state from @OnShardDrop or @OnShardSnapshot, use KeyedStates.inMemory");
			}
		}
		String store = this.properties.shards().stateStore();
		if (!StringUtils.hasText(store)) {
			// an empty value switches the store off
			this.changed.report(store == null, SHARDS, "snapshot-interval", "there is no state store for the snapshots",
					"Set 'sm.shards.state-store' to 'database' or a directory");
		}
	}

	@Override
	public void afterSingletonsInstantiated() {
		Set<String> unused = new TreeSet<>(this.properties.cache().caches().keySet());
		if (unused.isEmpty() || !SmSpringCacheAutoConfiguration.isEnabled(this.context.getEnvironment())
				|| TestMode.of(this.context).lacksBeans()) {
			return;
		}
		Set<String> known = cacheNames();
		unused.removeAll(known);
		unused.forEach((name) -> this.changed.report(WARN, "sm.cache.caches." + name + ".", "pool",
				"the caches that are known at the start are " + known,
				"Ignore this if your code creates the cache later. Otherwise correct the name"));
	}

	private Set<String> cacheNames() {
		Set<String> names = new TreeSet<>();
		this.context.getBeanProvider(CacheManager.class).forEach((manager) -> names.addAll(manager.getCacheNames()));
		for (CacheOperationSource source : this.context.getBeanProvider(CacheOperationSource.class)) {
			for (String bean : this.context.getBeanNamesForType(Object.class, true, false)) {
				Class<?> type = AutoProxyUtils.determineTargetClass(this.context.getBeanFactory(), bean);
				if (type != null && ApplicationClasses.mayBeOne(type)) {
					ReflectionUtils.doWithMethods(type,
							(method) -> Stream.ofNullable(source.getCacheOperations(method, type))
								.flatMap(Collection::stream)
								.forEach((operation) -> names.addAll(operation.getCacheNames())),
							ReflectionUtils.USER_DECLARED_METHODS);
				}
			}
		}
		return names;
	}

	private static boolean hasScheme(Node node, String scheme) {
		return StringUtils.startsWithIgnoreCase(node.url(), scheme);
	}

	private boolean has(String className) {
		return ClassUtils.isPresent(className, this.context.getClassLoader());
	}

}

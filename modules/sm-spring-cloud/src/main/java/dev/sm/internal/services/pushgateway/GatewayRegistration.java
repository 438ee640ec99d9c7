package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.loadbalancer.consul.AgentServices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.cloud.consul.model.http.agent.NewService;

/**
 * Registers the configured gateways with the Consul agent, each with a health check, and
 * deregisters those that are no longer configured. A thread of its own repeats this every
 * few seconds, because an agent may lose its registrations.
 */
public final class GatewayRegistration implements InitializingBean, DisposableBean {

	private static final Logger logger = LoggerFactory.getLogger(GatewayRegistration.class);

	/** Marks the registrations that come from the configuration of a proxy. */
	static final String META_KEY = "sm-pushgateway";

	private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(5);

	/**
	 * Removals are rarer, because proxies that share an agent and differ in their
	 * configuration undo each other's registrations.
	 */
	private static final Duration REMOVAL_INTERVAL = Duration.ofMinutes(1);

	private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

	private final AgentServices agent;

	private final String serviceName;

	private final List<String> gateways;

	private final Duration checkInterval;

	private final ScheduledExecutorService loop = Threads.scheduler("sm-pushgateway-registration");

	/**
	 * The ids that this process has registered. Others are registered even if the agent
	 * has them, because they may have the settings of an earlier start.
	 */
	private final Set<String> registered = new HashSet<>();

	private String lastFailure = "";

	private long nextRemovalAtNanos = System.nanoTime();

	public GatewayRegistration(AgentServices agent, String serviceName, List<String> gateways, Duration checkInterval) {
		this.agent = agent;
		this.serviceName = serviceName;
		this.gateways = gateways;
		this.checkInterval = checkInterval;
	}

	@Override
	public void afterPropertiesSet() {
		this.loop.execute(this::registerAndRepeat);
	}

	private void registerAndRepeat() {
		Duration delay = REPEAT_INTERVAL;
		try {
			register();
			this.lastFailure = "";
		}
		catch (RuntimeException ex) {
			String failure = String.valueOf(ex.getMessage());
			if (!failure.equals(this.lastFailure) && !this.loop.isShutdown()) {
				logger.warn("Could not register the Pushgateways in Consul. Retrying: {}", failure);
			}
			this.lastFailure = failure;
			delay = RETRY_DELAY;
		}
		if (!this.loop.isShutdown()) {
			this.loop.schedule(this::registerAndRepeat, delay.toMillis(), TimeUnit.MILLISECONDS);
		}
	}

	private void register() {
		Set<String> wanted = new HashSet<>();
		Map<String, Object> present = this.agent.list();
		for (String gateway : this.gateways) {
			NewService service = service(gateway);
			wanted.add(service.getId());
			if (!present.containsKey(service.getId()) || !this.registered.contains(service.getId())) {
				this.agent.register(service);
				this.registered.add(service.getId());
			}
		}
		if (System.nanoTime() - this.nextRemovalAtNanos >= 0) {
			removeOthers(present, wanted);
			this.nextRemovalAtNanos = System.nanoTime() + REMOVAL_INTERVAL.toNanos();
		}
	}

	private void removeOthers(Map<String, Object> present, Set<String> wanted) {
		present.forEach((id, json) -> {
			if (!wanted.contains(id) && isRegisteredByProxy(json)) {
				this.agent.deregister(id);
				logger.info("Removed Pushgateway '{}' from Consul: it is no longer configured", id);
			}
		});
	}

	private boolean isRegisteredByProxy(Object json) {
		return json instanceof Map<?, ?> service && service.get("Meta") instanceof Map<?, ?> meta
				&& this.serviceName.equals(meta.get(META_KEY));
	}

	private NewService service(String gateway) {
		int colon = gateway.lastIndexOf(':');
		String host = gateway.substring(0, colon);
		NewService service = new NewService();
		service.setId(gateway.replace(':', '_'));
		service.setName(this.serviceName);
		service.setTags(List.of());
		service.setAddress(host);
		service.setPort(Integer.parseInt(gateway.substring(colon + 1)));
		service.setMeta(Map.of(META_KEY, this.serviceName));
		NewService.Check check = new NewService.Check();
		check.setHttp("http://" + gateway + "/-/healthy");
		check.setInterval(this.checkInterval.toMillis() + "ms");
		check.setTimeout("2s");
		service.setCheck(check);
		return service;
	}

	@Override
	public void destroy() {
		this.loop.shutdownNow();
	}

}

package dev.sm.internal.loadbalancer.consul;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryProperties;
import org.springframework.cloud.consul.model.http.agent.NewService;
import org.springframework.cloud.consul.serviceregistry.ConsulRegistration;
import org.springframework.context.ApplicationListener;

/**
 * Listener that warns if Consul has refused to register this instance, which Spring Cloud
 * Consul does not notice. Callers would never find the instance.
 */
public final class RegistrationCheck implements ApplicationListener<InstanceRegisteredEvent<?>> {

	private static final Logger logger = LoggerFactory.getLogger(RegistrationCheck.class);

	private final AgentServices agent;

	private final ObjectProvider<ConsulRegistration> registration;

	public RegistrationCheck(AgentServices agent, ObjectProvider<ConsulRegistration> registration) {
		this.agent = agent;
		this.registration = registration;
	}

	@Override
	public void onApplicationEvent(InstanceRegisteredEvent<?> event) {
		if (event.getConfig() instanceof ConsulDiscoveryProperties consul && consul.isRegister()) {
			this.registration.ifUnique((own) -> check(own.getService()));
		}
	}

	private void check(NewService service) {
		try {
			if (!this.agent.list().containsKey(service.getId())) {
				// to learn the reason
				this.agent.register(service);
			}
		}
		catch (RuntimeException ex) {
			logger.warn("Could not register service '{}' in Consul: {}", service.getName(), ex.getMessage());
		}
	}

}

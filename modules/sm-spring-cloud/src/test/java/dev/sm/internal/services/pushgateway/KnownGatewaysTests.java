package dev.sm.internal.services.pushgateway;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.simple.SimpleDiscoveryClient;
import org.springframework.cloud.client.discovery.simple.SimpleDiscoveryProperties;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(30)
class KnownGatewaysTests {

	private final Set<String> inMaintenance = new HashSet<>();

	@Test
	void gatewaysInMaintenanceAreLeftOutUnlessNoneRemains() {
		KnownGateways known = new KnownGateways("gateways", List.of("a:1", "b:1"), List.of(), () -> this.inMaintenance);
		this.inMaintenance.add("a:1");
		Awaitility.await().ignoreExceptions().until(() -> known.get().keySet().equals(Set.of("b:1")));
		assertThat(known.isExpected("a:1")).isTrue();
		assertThat(known.isExpected("c:1")).isFalse();
		this.inMaintenance.add("b:1");
		assertThat(known.get()).containsOnlyKeys("a:1", "b:1");
	}

	@Test
	void gatewayThatAnotherProxyRegisteredCountsOnlyWhereNoOtherIsKnown() {
		SimpleDiscoveryClient discovery = new SimpleDiscoveryClient(new SimpleDiscoveryProperties()) {
			@Override
			public List<ServiceInstance> getInstances(String service) {
				return List.of(new DefaultServiceInstance(null, service, "removed", 1, false,
						Map.of(GatewayRegistration.META_KEY, service)));
			}
		};
		KnownGateways configured = new KnownGateways("gateways", List.of("a:1"), List.of(discovery), Set::of);
		KnownGateways unconfigured = new KnownGateways("gateways", List.of(), List.of(discovery), Set::of);
		Awaitility.await().ignoreExceptions().untilAsserted(() -> {
			assertThat(configured.get()).containsOnlyKeys("a:1");
			assertThat(unconfigured.get()).containsOnlyKeys("removed:1");
		});
	}

	@Test
	void lastGatewaysAreUsedWhileDiscoveryHangs() {
		Semaphore responses = new Semaphore(1);
		SimpleDiscoveryClient discovery = new SimpleDiscoveryClient(new SimpleDiscoveryProperties()) {
			@Override
			public List<ServiceInstance> getInstances(String service) {
				responses.acquireUninterruptibly();
				return List.of(new DefaultServiceInstance(null, service, "b", 1, false));
			}
		};
		KnownGateways known = new KnownGateways("gateways", List.of("a:1"), List.of(discovery), Set::of);
		Awaitility.await().ignoreExceptions().until(() -> known.get().size() == 2);
		assertThat(known.get()).containsOnlyKeys("a:1", "b:1");
		responses.release();
	}

}

package dev.sm.internal.loadbalancer;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import dev.sm.continuum.Continuum;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClientsProperties;
import org.springframework.cloud.client.loadbalancer.LoadBalancerInterceptor;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequestFactory;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.cloud.loadbalancer.blocking.client.BlockingLoadBalancerClient;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.mock.http.client.MockClientHttpRequest;
import org.springframework.mock.http.client.MockClientHttpResponse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Which requests go to a second instance when the first one fails. A write that has
 * reached the first may take effect there late, and undo the caller's next write.
 */
class NextNodeInterceptorTests {

	private static final KeyedService CARTS = new KeyedService("carts", RequestKey.parse("path"), "weighted",
			Continuum::of, Duration.ZERO, 1, "");

	private final LoadBalancerClientFactory balancers = new TwoInstances();

	private final LoadBalancerClient client = new BlockingLoadBalancerClient(this.balancers);

	private final NextNodeInterceptor interceptor = new NextNodeInterceptor(Map.of("carts", CARTS), this.client,
			new LoadBalancerRequestFactory(this.client), this.balancers, new LoadBalancerInterceptor(this.client));

	private final List<String> triedHosts = new ArrayList<>();

	@ParameterizedTest
	@ValueSource(strings = { "PUT", "DELETE", "POST", "PATCH" })
	void aWriteThatTimesOutIsNotRepeated(String method) {
		assertThatExceptionOfType(SocketTimeoutException.class)
			.isThrownBy(() -> send(method, failsWith(new SocketTimeoutException())));
		assertThat(this.triedHosts).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "PUT", "DELETE", "POST", "PATCH" })
	void aWriteThatTimesOutBehindAGatewayIsNotRepeated(String method) throws IOException {
		assertThat(send(method, answers(504))).isEqualTo(504);
		assertThat(this.triedHosts).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "PUT", "DELETE", "POST", "PATCH" })
	void aWriteWhoseConnectionIsRefusedGoesToTheNextInstance(String method) throws IOException {
		assertThat(send(method, failsWith(new ConnectException()))).isEqualTo(200);
		assertThat(this.triedHosts).containsExactlyInAnyOrder("a", "b");
	}

	@ParameterizedTest
	@ValueSource(strings = { "GET", "HEAD" })
	void aReadThatTimesOutGoesToTheNextInstance(String method) throws IOException {
		assertThat(send(method, failsWith(new SocketTimeoutException()))).isEqualTo(200);
		assertThat(this.triedHosts).containsExactlyInAnyOrder("a", "b");
	}

	@ParameterizedTest
	@ValueSource(ints = { 502, 503, 504 })
	void aReadThatFailsBehindAGatewayGoesToTheNextInstance(int status) throws IOException {
		assertThat(send("GET", answers(status))).isEqualTo(200);
		assertThat(this.triedHosts).containsExactlyInAnyOrder("a", "b");
	}

	/** Returns the status that the caller gets. The second instance answers 200. */
	private int send(String method, ClientHttpRequestExecution firstInstance) throws IOException {
		ClientHttpRequestExecution network = (request, body) -> {
			ClientHttpRequestExecution instance = this.triedHosts.isEmpty() ? firstInstance : answers(200);
			this.triedHosts.add(request.getURI().getHost());
			return instance.execute(request, body);
		};
		MockClientHttpRequest request = new MockClientHttpRequest(HttpMethod.valueOf(method), "http://carts/ada");
		try (ClientHttpResponse response = this.interceptor.intercept(request, new byte[0], network)) {
			return response.getStatusCode().value();
		}
	}

	private static ClientHttpRequestExecution answers(int status) {
		return (request, body) -> new MockClientHttpResponse(new byte[0], status);
	}

	private static ClientHttpRequestExecution failsWith(IOException failure) {
		return (request, body) -> {
			throw failure;
		};
	}

	/** Gives Spring Cloud the service's balancer without an application context. */
	private static final class TwoInstances extends LoadBalancerClientFactory {

		TwoInstances() {
			super(new LoadBalancerClientsProperties());
		}

		@Override
		public ReactiveLoadBalancer<ServiceInstance> getInstance(String service) {
			ServiceInstance a = new DefaultServiceInstance("a", service, "a", 80, false);
			ServiceInstance b = new DefaultServiceInstance("b", service, "b", 80, false);
			return new KeyedLoadBalancer(CARTS, ServiceInstanceListSuppliers.toProvider(service, a, b),
					(instance) -> true, () -> 0);
		}

		@Override
		public <T> Map<String, T> getInstances(String service, Class<T> type) {
			return Map.of();
		}

	}

}

package dev.sm.internal.loadbalancer;

import java.io.IOException;
import java.net.ConnectException;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.BlockingLoadBalancerInterceptor;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequestFactory;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RetryableRequestContext;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpResponse;

/**
 * Interceptor that retries failed requests of a {@link KeyedService} on the next instance
 * for their key. Requests that only read are retried after any failure, all others only
 * if they cannot have arrived. Requests to all other services go to another interceptor.
 * Thread-safe.
 */
public final class NextNodeInterceptor implements BlockingLoadBalancerInterceptor {

	private static final Logger logger = LoggerFactory.getLogger(NextNodeInterceptor.class);

	/**
	 * Not PUT and DELETE: one that has timed out may still take effect, and undo a later
	 * write.
	 */
	private static final Set<HttpMethod> SAFE = Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS,
			HttpMethod.TRACE);

	/**
	 * The status codes of an instance, or of a server behind it, that did not process the
	 * request.
	 */
	private static final Set<Integer> RETRYABLE_STATUSES = Set.of(502, 503, 504);

	private final Map<String, KeyedService> services;

	private final LoadBalancerClient loadBalancer;

	private final LoadBalancerRequestFactory requests;

	private final ReactiveLoadBalancer.Factory<ServiceInstance> settings;

	private final BlockingLoadBalancerInterceptor others;

	public NextNodeInterceptor(Map<String, KeyedService> services, LoadBalancerClient loadBalancer,
			LoadBalancerRequestFactory requests, ReactiveLoadBalancer.Factory<ServiceInstance> settings,
			BlockingLoadBalancerInterceptor others) {
		this.services = services;
		this.loadBalancer = loadBalancer;
		this.requests = requests;
		this.settings = settings;
		this.others = others;
	}

	@Override
	public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
			throws IOException {
		String host = request.getURI().getHost();
		KeyedService service = (host != null) ? this.services.get(host) : null;

		return (service != null && service.retries() > 0) ? send(service, request, body, execution)
				: this.others.intercept(request, body, execution);
	}

	private ClientHttpResponse send(KeyedService service, HttpRequest request, byte[] body,
			ClientHttpRequestExecution execution) throws IOException {
		boolean safe = SAFE.contains(request.getMethod());
		ServiceInstance instance = choose(service, request, null);
		for (int retries = service.retries();; retries--) {
			ServiceInstance next;
			try {
				ClientHttpResponse response = this.loadBalancer.execute(service.name(), instance,
						this.requests.createRequest(request, body, execution));
				boolean done = retries == 0 || !safe || !RETRYABLE_STATUSES.contains(response.getStatusCode().value());
				next = done ? null : next(service, request, instance);
				if (next == null) {
					return response;
				}
				response.close();
			}
			catch (IOException ex) {
				boolean retryable = safe || ex instanceof ConnectException;
				next = (retries > 0 && retryable) ? next(service, request, instance) : null;
				if (next == null) {
					throw ex;
				}
				logger.debug("Instance {} of service '{}' failed. Trying {}", InstanceContinuum.node(instance),
						service.name(), InstanceContinuum.node(next), ex);
			}
			instance = next;
		}
	}

	private @Nullable ServiceInstance next(KeyedService service, HttpRequest request, ServiceInstance failed)
			throws IOException {
		ServiceInstance next = choose(service, request, failed);
		return InstanceContinuum.node(next).equals(InstanceContinuum.node(failed)) ? null : next;
	}

	private ServiceInstance choose(KeyedService service, HttpRequest request, @Nullable ServiceInstance failed)
			throws IOException {
		Map<String, String> hints = this.settings.getProperties(service.name()).getHint();
		String hint = hints.getOrDefault(service.name(), hints.getOrDefault("default", "default"));
		ServiceInstance instance = this.loadBalancer.choose(service.name(),
				new DefaultRequest<>(new RetryableRequestContext(failed, new RequestData(request), hint)));
		if (instance == null) {
			throw new IOException("service '" + service.name() + "' has no instances");
		}
		return instance;
	}

}

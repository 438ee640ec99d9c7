package dev.sm.internal.loadbalancer.consul;

import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.json.JsonParserFactory;
import org.springframework.cloud.consul.ConsulClient;
import org.springframework.cloud.consul.model.http.agent.NewService;
import org.springframework.http.ResponseEntity;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.service.annotation.GetExchange;
import org.springframework.web.service.annotation.PutExchange;
import org.springframework.web.service.invoker.HttpExchangeAdapter;
import org.springframework.web.service.invoker.HttpServiceProxyFactory;

/**
 * Services that are registered with the Consul agent, through the connection of Spring
 * Cloud Consul. Its {@link ConsulClient} lists them without the token, and discards
 * refusals. Here, a refusal is an {@link IllegalStateException} that quotes Consul.
 * Thread-safe.
 */
public final class AgentServices {

	private final Api api;

	private final Supplier<@Nullable String> token;

	public AgentServices(HttpExchangeAdapter connection, Supplier<@Nullable String> token) {
		this.api = HttpServiceProxyFactory.builderFor(connection).build().createClient(Api.class);
		this.token = token;
	}

	/** Returns the services as JSON objects, by their ids. */
	public Map<String, Object> list() {
		return JsonParserFactory.getJsonParser().parseMap(body(this.api.list(this.token.get())));
	}

	public void register(NewService service) {
		ResponseEntity<String> response = this.api.register(service, this.token.get());
		if (response.getStatusCode().value() == 403) {
			throw new IllegalStateException(refusal(response) + ". The token needs the rule service \""
					+ service.getName() + "\" { policy = \"write\" }");
		}
		body(response);
	}

	public void deregister(String id) {
		body(this.api.deregister(id, this.token.get()));
	}

	private static String body(ResponseEntity<String> response) {
		Assert.state(response.getStatusCode().is2xxSuccessful(), () -> refusal(response));
		return Objects.requireNonNullElse(response.getBody(), "");
	}

	private static String refusal(ResponseEntity<String> response) {
		return ("Consul refused the request: " + response.getStatusCode().value() + " "
				+ Objects.requireNonNullElse(response.getBody(), ""))
			.strip();
	}

	/** HTTP API of the agent. */
	public interface Api {

		@GetExchange("/v1/agent/services")
		ResponseEntity<String> list(
				@RequestHeader(name = ConsulClient.ACL_TOKEN_HEADER, required = false) @Nullable String token);

		@PutExchange("/v1/agent/service/register")
		ResponseEntity<String> register(@RequestBody NewService service,
				@RequestHeader(name = ConsulClient.ACL_TOKEN_HEADER, required = false) @Nullable String token);

		@PutExchange("/v1/agent/service/deregister/{id}")
		ResponseEntity<String> deregister(@PathVariable String id,
				@RequestHeader(name = ConsulClient.ACL_TOKEN_HEADER, required = false) @Nullable String token);

	}

}

package dev.sm.internal.routing.reactive;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.OwnerCheck;
import dev.sm.internal.routing.forward.ShardHeaders;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

import org.springframework.core.Ordered;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;

/**
 * Last filter, which checks just before a controller method runs whether this instance
 * serves the shard of its key. If the method throws a {@link ShardNotHeldException}, a
 * safe request goes to the next owner. Thread-safe.
 */
public final class OwnerFilter implements WebFilter, Ordered {

	/** Attribute with the path before a filter has changed it. */
	static final String ORIGINAL_PATH = OwnerFilter.class.getName() + ".ORIGINAL_PATH";

	private final Supplier<ReactiveKeyFinder> keys;

	private final Supplier<Forwarder> forwarder;

	private final ServedShards served;

	private final Consumer<ServerWebExchange> before;

	/**
	 * Creates the filter.
	 * @param forwarder supplies the forwarder, created for the first request with a key
	 */
	public OwnerFilter(Supplier<ReactiveKeyFinder> keys, Supplier<Forwarder> forwarder, ServedShards served,
			Consumer<ServerWebExchange> before) {
		this.keys = keys;
		this.forwarder = forwarder;
		this.served = served;
		this.before = before;
	}

	@Override
	public int getOrder() {
		return Ordered.LOWEST_PRECEDENCE;
	}

	@Override
	public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
		return Mono.deferContextual((context) -> {
			Optional<LocalRequest> local = context.getOrEmpty(LocalRequest.class);
			if (local.isEmpty()) {
				// on the port for management
				return chain.filter(exchange);
			}
			this.before.accept(exchange);
			return serve(exchange, chain, local.get());
		});
	}

	private Mono<Void> serve(ServerWebExchange exchange, WebFilterChain chain, LocalRequest local) {
		OwnerCheck check = new OwnerCheck(this.forwarder, exchange.getRequest().getMethod().name(), local.target(),
				exchange.getRequest().getHeaders().getFirst(ShardHeaders.READ));
		exchange.getAttributes().put(OwnerCheck.ATTRIBUTE, check);
		exchange.getAttributes().put(ORIGINAL_PATH, local.originalPath());
		if (this.served.mayBeLate(exchange.getRequest().getMethod().name())) {
			ServerHttpResponse response = exchange.getResponse();
			response.beforeCommit(() -> Mono.fromRunnable(() -> failIfLate(response, check, local.shard())));
		}
		return this.keys.get()
			.matchConfigured(exchange, local.originalPath())
			.doOnNext(check::checkRequest)
			.then(Mono.defer(() -> chain.filter(exchange)))
			.onErrorResume((ex) -> !exchange.getResponse().isCommitted(), (ex) -> {
				if (ex instanceof OwnerCheck.RefusedException refused) {
					return ReactiveProxiedRequest.refuse(exchange.getResponse(), refused.getStatusCode().value(),
							String.valueOf(refused.getReason()));
				}
				return OwnerCheck.isLoss(ex, local.target()) ? local.forwardAfterLoss().get() : Mono.error(ex);
			})
			.doFinally((signal) -> check.close());
	}

	private void failIfLate(ServerHttpResponse response, OwnerCheck check, @Nullable Shard routed) {
		HttpStatusCode status = response.getStatusCode();
		if (((routed != null && this.served.isLate(routed)) || check.isLate())
				&& (status == null || !status.isError())) {
			response.setStatusCode(HttpStatus.BAD_GATEWAY);
		}
	}

}

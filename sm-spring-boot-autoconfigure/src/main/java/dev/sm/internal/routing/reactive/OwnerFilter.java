package dev.sm.internal.routing.reactive;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.forward.ShardHeaders;
import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.shard.ShardNotHeldException;
import reactor.core.publisher.Mono;

import org.springframework.core.Ordered;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;

/**
 * Last filter, which checks just before a controller method runs whether this instance
 * serves the shard of its key. A method that notices the loss of its shard before it does
 * anything may throw a {@link ShardNotHeldException}. The request is then forwarded to
 * the next owner if it has no body, and otherwise gets status 503. Thread-safe.
 */
public final class OwnerFilter implements WebFilter, Ordered {

	private final Supplier<ReactiveKeyFinder> keys;

	private final Supplier<TargetResolver> targets;

	private final ServedShards served;

	private final Consumer<ServerWebExchange> before;

	/**
	 * Creates the filter.
	 * @param targets supplies the owners, for requests with a key
	 * @param served the shards that this instance serves
	 */
	public OwnerFilter(Supplier<ReactiveKeyFinder> keys, Supplier<TargetResolver> targets, ServedShards served,
			Consumer<ServerWebExchange> before) {
		this.keys = keys;
		this.targets = targets;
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
			return this.keys.get()
				.find(exchange.getRequest(), exchange.getResponse(), local.get().originalPath())
				.map((found) -> this.targets.get().target(found))
				.singleOptional()
				.flatMap((target) -> serve(exchange, chain, local.get(), target));
		});
	}

	private Mono<Void> serve(ServerWebExchange exchange, WebFilterChain chain, LocalRequest local,
			Optional<TargetResolver.Target> target) {
		if (target.isEmpty()) {
			return chain.filter(exchange);
		}
		TargetResolver.Target known = local.target();
		if (known != null && known.isSame(target.get())) {
			return chain.filter(exchange)
				.onErrorResume(ShardNotHeldException.class,
						(ex) -> exchange.getResponse().isCommitted() ? Mono.error(ex) : local.forwardAfterLoss().get());
		}
		ServedShards.RequestPermit permit = this.served.enter(target.get().service(), target.get().shardId());
		return (permit != null) ? chain.filter(exchange).doFinally((signal) -> permit.close()) : ReactiveProxiedRequest
			.refuse(exchange.getResponse(), ShardHeaders.MISDIRECTED, "shard " + target.get().shardId()
					+ " is owned by another instance; "
					+ "to be forwarded, a request must have its key when it arrives: in its path, query or headers");
	}

}

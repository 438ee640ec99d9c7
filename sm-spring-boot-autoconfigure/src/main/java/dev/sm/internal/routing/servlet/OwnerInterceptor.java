package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.util.function.Supplier;

import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.ShardHeaders;
import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.shard.ShardNotHeldException;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.ModelAndView;

/**
 * Interceptor that checks, just before a controller method runs, whether this instance
 * serves the shard of its key. A method that notices the loss of its shard before it does
 * anything may throw a {@link ShardNotHeldException}. The request is then forwarded to
 * the next owner if it has no body, and otherwise gets status 503. Thread-safe.
 */
public final class OwnerInterceptor implements HandlerInterceptor, HandlerExceptionResolver {

	private static final Logger logger = LoggerFactory.getLogger(OwnerInterceptor.class);

	private static final String PERMIT = OwnerInterceptor.class.getName() + ".PERMIT";

	private final Supplier<KeyFinder> keys;

	private final Supplier<TargetResolver> targets;

	private final ServedShards served;

	/**
	 * Creates the interceptor.
	 * @param targets supplies the owners, for requests with a key
	 * @param served the shards that this instance serves
	 */
	public OwnerInterceptor(Supplier<KeyFinder> keys, Supplier<TargetResolver> targets, ServedShards served) {
		this.keys = keys;
		this.targets = targets;
		this.served = served;
	}

	@Override
	public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
			throws IOException {
		KeyRoute.Found found = (request.getDispatcherType() != DispatcherType.ASYNC)
				? this.keys.get().find(request, handler) : null;
		if (found == null) {
			return true;
		}
		TargetResolver.Target target = this.targets.get().target(found);
		if (request.getAttribute(ForwardingFilter.TARGET) instanceof TargetResolver.Target known
				&& known.isSame(target)) {
			return true;
		}
		ServedShards.RequestPermit permit = this.served.enter(target.service(), target.shardId());
		if (permit == null) {
			Refusal.send(response, ShardHeaders.MISDIRECTED, "shard " + target.shardId()
					+ " is owned by another instance; "
					+ "to be forwarded, a request must have its key when it arrives: in its path, query, headers or form");
			return false;
		}
		request.setAttribute(PERMIT, permit);
		return true;
	}

	@Override
	public void afterCompletion(HttpServletRequest request, HttpServletResponse response, Object handler,
			@Nullable Exception ex) {
		if (request.getAttribute(PERMIT) instanceof ServedShards.RequestPermit permit) {
			permit.close();
		}
	}

	@Override
	public @Nullable ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response,
			@Nullable Object handler, Exception ex) {
		if (!(ex instanceof ShardNotHeldException) || response.isCommitted()
				|| request.getAttribute(ForwardingFilter.TARGET) == null) {
			return null;
		}
		try {
			if (request.getDispatcherType() == DispatcherType.REQUEST) {
				request.setAttribute(ForwardingFilter.LOST, true);
			}
			else {
				Refusal.send(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, String.valueOf(ex.getMessage()));
			}
			return new ModelAndView();
		}
		catch (IOException failure) {
			logger.debug("Could not send the response", failure);
			return null;
		}
	}

}

package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.OwnerCheck;
import dev.sm.internal.routing.forward.ShardHeaders;
import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.shard.ShardNotHeldException;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.async.AsyncWebRequest;
import org.springframework.web.context.request.async.WebAsyncManager;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.ModelAndView;

/**
 * Interceptor that checks, just before a controller method runs, whether this instance
 * serves the shard of its key. If the method throws a {@link ShardNotHeldException}, a
 * safe request goes to the next owner. Thread-safe.
 */
public final class OwnerInterceptor implements HandlerInterceptor, HandlerExceptionResolver {

	private static final Logger logger = LoggerFactory.getLogger(OwnerInterceptor.class);

	private final AtomicBoolean warned = new AtomicBoolean();

	private final Supplier<KeyFinder> keys;

	private final Supplier<Forwarder> forwarder;

	/**
	 * Creates the interceptor.
	 * @param forwarder supplies the forwarder, created for the first request with a key
	 */
	public OwnerInterceptor(Supplier<KeyFinder> keys, Supplier<Forwarder> forwarder) {
		this.keys = keys;
		this.forwarder = forwarder;
	}

	@Override
	public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
		WebAsyncManager async = WebAsyncUtils.getAsyncManager(request);
		if (async.hasConcurrentResult()) {
			// the method has run; this dispatch only writes its result
			return true;
		}
		TargetResolver.Target routed = (TargetResolver.Target) request.getAttribute(ForwardingFilter.TARGET);
		OwnerCheck check = new OwnerCheck(this.forwarder, request.getMethod(), routed,
				request.getHeader(ShardHeaders.READ));
		request.setAttribute(OwnerCheck.ATTRIBUTE, check);
		// each forward and include has callbacks of its own
		RequestContextHolder.currentRequestAttributes().registerDestructionCallback(OwnerCheck.ATTRIBUTE, () -> {
			AsyncWebRequest started = async.isConcurrentHandlingStarted() ? async.getAsyncWebRequest() : null;
			if (started != null) {
				started.addCompletionHandler(check::close);
			}
			else {
				check.close();
			}
		}, RequestAttributes.SCOPE_REQUEST);
		check.checkRequest(this.keys.get().match(request, handler));
		if (routed == null && KeyFinder.isInForm(request, check.route()) && !this.warned.getAndSet(true)) {
			logger.warn("A request for {} has its key only in a form. Other instances cannot forward it, and answer "
					+ "with status 421. Put the key into the path or the query of the form's action", handler);
		}
		return true;
	}

	@Override
	public @Nullable ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response,
			@Nullable Object handler, Exception ex) {
		boolean lost = OwnerCheck.isLoss(ex, (TargetResolver.Target) request.getAttribute(ForwardingFilter.TARGET));
		if (!(lost || ex instanceof OwnerCheck.RefusedException) || response.isCommitted()) {
			return null;
		}
		try {
			if (ex instanceof OwnerCheck.RefusedException refused) {
				Refusal.send(response, refused.getStatusCode().value(), String.valueOf(refused.getReason()));
			}
			else if (request.getDispatcherType() == DispatcherType.REQUEST) {
				request.setAttribute(ForwardingFilter.LOST, true);
			}
			else {
				int status = Forwarder.statusAfterLoss(request.getMethod());
				this.forwarder.get().countRefusal(request.getMethod(), status);
				Refusal.send(response, status, String.valueOf(ex.getMessage()));
			}
			return new ModelAndView();
		}
		catch (IOException failure) {
			logger.debug("Could not send the response", failure);
			return null;
		}
	}

}

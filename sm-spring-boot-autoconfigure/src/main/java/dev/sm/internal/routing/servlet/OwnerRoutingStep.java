package dev.sm.internal.routing.servlet;

import dev.sm.internal.routing.BootEndpoints;
import dev.sm.internal.routing.forward.ShutdownNotice;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;

import org.springframework.core.Ordered;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.ModelAndView;

/**
 * Interceptor that routes every request to its owner before a controller handles it,
 * however Spring MVC is configured. The routing itself is created with the first request.
 * Boot's own endpoints are excluded.
 */
public final class OwnerRoutingStep implements HandlerInterceptor, HandlerExceptionResolver, Ordered {

	private final OwnerInterceptor interceptor;

	private final ShutdownNotice notice;

	/**
	 * Creates an interceptor.
	 * @param interceptor checks that this instance may serve a request
	 * @param notice receives each request
	 */
	public OwnerRoutingStep(OwnerInterceptor interceptor, ShutdownNotice notice) {
		this.interceptor = interceptor;
		this.notice = notice;
	}

	/** The order as an exception resolver: after those that only observe exceptions. */
	@Override
	public int getOrder() {
		return Ordered.HIGHEST_PRECEDENCE + 1;
	}

	@Override
	public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
			throws Exception {
		if (isEndpoint(handler)) {
			return true;
		}
		requested(request, response);
		return this.interceptor.preHandle(request, response, handler);
	}

	/**
	 * Notes a request that a controller serves, here or at its owner.
	 * @param request the request
	 * @param response its response, which is not committed yet
	 */
	public void requested(HttpServletRequest request, HttpServletResponse response) {
		this.notice.requested(request::getHeader).forEach(response::setHeader);
	}

	@Override
	public @Nullable ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response,
			@Nullable Object handler, Exception ex) {
		return this.interceptor.resolveException(request, response, handler, ex);
	}

	private static boolean isEndpoint(Object handler) {
		return handler instanceof HandlerMethod method && BootEndpoints.isOne(method.getBeanType());
	}

}

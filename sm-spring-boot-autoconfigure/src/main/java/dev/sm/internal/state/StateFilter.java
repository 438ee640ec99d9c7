package dev.sm.internal.state;

import java.io.IOException;
import java.util.function.Supplier;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

/**
 * Filter that serves states through the application's web server, before all other
 * filters. A request needs the name of a state, which only another instance knows.
 */
public final class StateFilter implements Filter {

	/** The path of states. */
	public static final String PATH = "/sm/states";

	private final Supplier<ShardStates> states;

	public StateFilter(Supplier<ShardStates> states) {
		this.states = states;
	}

	@Override
	public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain) throws IOException {
		HttpServletRequest httpRequest = (HttpServletRequest) request;
		StateRequests.Response result = new StateRequests(this.states.get()).respond(httpRequest.getMethod(),
				httpRequest.getHeader("Authorization"), httpRequest.getQueryString());
		((HttpServletResponse) response).setStatus(result.status());
		response.setContentLength(result.body().length);
		response.getOutputStream().write(result.body());
	}

}

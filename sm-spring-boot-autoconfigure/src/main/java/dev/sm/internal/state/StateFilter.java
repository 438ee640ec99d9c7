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
		HttpServletRequest asked = (HttpServletRequest) request;
		StateRequests.Answer answer = new StateRequests(this.states.get()).answer(asked.getMethod(),
				asked.getHeader("Authorization"), asked.getQueryString());
		((HttpServletResponse) response).setStatus(answer.status());
		response.setContentLength(answer.body().length);
		response.getOutputStream().write(answer.body());
	}

}

package dev.sm.internal.routing.forward;

import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.http.server.PathContainer;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;

/**
 * Route for a path pattern whose key is configured, whatever handler serves it.
 * Immutable.
 *
 * @param route the route from its requests to their owner
 */
public record PathRoute(PathPattern pattern, KeyRoute route) {

	/**
	 * Creates a route for a pattern.
	 * @param pattern the pattern, in the syntax of Spring MVC
	 * @param route the route from its requests to their owner
	 * @throws IllegalArgumentException if the pattern is invalid
	 */
	public static PathRoute of(String pattern, KeyRoute route) {
		return new PathRoute(PathPatternParser.defaultInstance.parse(pattern), route);
	}

	/**
	 * Matches a path.
	 * @param path the path of a request within the application
	 * @return the variables of the pattern, or {@code null} if it does not match
	 */
	public @Nullable Map<String, String> match(PathContainer path) {
		PathPattern.PathMatchInfo match = this.pattern.matchAndExtract(path);
		return (match != null) ? match.getUriVariables() : null;
	}

}

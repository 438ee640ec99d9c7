package dev.sm.internal.routing.servlet;

import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.key.UnclearKeyException;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRegistration;
import jakarta.servlet.http.HttpServletMapping;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.MappingMatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.context.ApplicationContext;
import org.springframework.context.i18n.LocaleContext;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.http.server.PathContainer;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.LocaleResolver;
import org.springframework.web.servlet.i18n.AcceptHeaderLocaleResolver;
import org.springframework.web.servlet.mvc.condition.NameValueExpression;
import org.springframework.web.servlet.mvc.method.RequestMappingInfo;
import org.springframework.web.servlet.mvc.method.RequestMappingInfoHandlerMapping;
import org.springframework.web.util.ServletRequestPathUtils;
import org.springframework.web.util.UrlPathHelper;

/**
 * Finder of the key of a request before any filter has processed it. It searches the
 * handler mappings of Spring MVC, in their order, for the method that will serve the
 * request. It neither creates controllers nor changes the request. Thread-safe.
 */
public final class KeyFinder {

	private static final String DISPATCHER_SERVLET = "dispatcherServlet";

	private final ThrottledLogger failures = new ThrottledLogger(LoggerFactory.getLogger(KeyFinder.class));

	/** Whether a servlet, by its name, is no {@link DispatcherServlet}. */
	private final Map<String, Boolean> otherServlets = new ConcurrentHashMap<>();

	private final List<HandlerMapping> mappings;

	private final KeyRoutes routes;

	private final LocaleResolver locales;

	/**
	 * Creates a finder.
	 * @param mappings the mappings of Spring MVC in their order
	 * @param hiddenMethods whether the form parameter {@code _method} overrides the HTTP
	 * method
	 */
	public KeyFinder(ApplicationContext context, KeyRoutes routes, List<HandlerMapping> mappings,
			boolean hiddenMethods) {
		this.routes = routes;
		this.locales = context.containsBean(DispatcherServlet.LOCALE_RESOLVER_BEAN_NAME)
				? context.getBean(DispatcherServlet.LOCALE_RESOLVER_BEAN_NAME, LocaleResolver.class)
				: new AcceptHeaderLocaleResolver();
		this.mappings = routes.needed(mappings, KeyFinder::methods)
			.stream()
			.map((mapping) -> (mapping instanceof RequestMappingInfoHandlerMapping methods)
					? new MethodLookup(methods, context, routes, hiddenMethods) : mapping)
			.toList();
		routes.warnOfUnused();
	}

	private static Collection<HandlerMethod> methods(HandlerMapping mapping) {
		return (mapping instanceof RequestMappingInfoHandlerMapping methods) ? methods.getHandlerMethods().values()
				: List.of();
	}

	/**
	 * Finds the key of a request.
	 * @return the key and its route, or {@code null} if any instance may serve the
	 * request
	 * @throws UnclearKeyException if its handler may read another key
	 */
	KeyRoute.@Nullable Found find(LookupRequest request) {
		LocaleContext before = LocaleContextHolder.getLocaleContext();
		// formatters of dates and numbers read it
		LocaleContextHolder.setLocaleContext(() -> locale(request));
		try {
			boolean parsed = parse(request);
			if (isForOtherServlet(request)) {
				return this.routes.hasConfigured() ? inContainer(request) : null;
			}
			Object handler = parsed ? handler(request) : null;
			KeyRoute.Found found = (this.routes.hasConfigured() && this.routes.of(handler) == null)
					? inContainer(request) : null;
			return (found != null) ? found : keyOf(match(request, handler));
		}
		catch (UnclearKeyException ex) {
			throw ex;
		}
		catch (RuntimeException ex) {
			// not its message, which may have the key
			this.failures.atLevel(this.routes.hasConfigured() ? Level.WARN : Level.DEBUG, ex.getClass().getName())
				.log("Could not read the key of a request: {}. A controller does not run such a request, "
						+ "but other servlets and WebSockets do, on any instance", ex.getClass().getName());
			return null;
		}
		finally {
			LocaleContextHolder.setLocaleContext(before);
		}
	}

	private Locale locale(HttpServletRequest request) {
		try {
			return this.locales.resolveLocale(request);
		}
		catch (RuntimeException ex) {
			// the resolver may need the user, whom only the owner logs in
			return request.getLocale();
		}
	}

	private boolean isForOtherServlet(HttpServletRequest request) {
		return this.otherServlets.computeIfAbsent(request.getHttpServletMapping().getServletName(), (name) -> {
			ServletRegistration servlet = request.getServletContext().getServletRegistration(name);
			String type = (servlet != null) ? servlet.getClassName() : null;
			return type != null && ClassUtils.isPresent(type, null)
					&& !DispatcherServlet.class.isAssignableFrom(ClassUtils.resolveClassName(type, null));
		});
	}

	private static KeyRoute.@Nullable Found keyOf(KeyRoutes.@Nullable Match match) {
		return (match != null) ? match.find() : null;
	}

	/**
	 * Finds the route of a request that Spring MVC has mapped to a handler.
	 * @return the route, or {@code null} if there is none
	 */
	KeyRoutes.@Nullable Match match(HttpServletRequest request, @Nullable Object handler) {
		return this.routes.match(
				new KeyRoutes.Mapped(handler, request.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE),
						ServletView.of(request).variables()),
				ServletRequestPathUtils.hasParsedRequestPath(request)
						? ServletRequestPathUtils.getParsedRequestPath(request).pathWithinApplication() : null,
				(variables) -> new ServletView(request, variables, false));
	}

	/** Whether a route's key is a request parameter that is only in the form. */
	static boolean isInForm(HttpServletRequest request, @Nullable KeyRoute route) {
		return route != null && route.parameter() != null
				&& route.parameter().hasParameterAnnotation(RequestParam.class) && new LookupRequest(request).hasForm()
				&& route.find(ServletView.of(request)) != null;
	}

	/** Spring cannot parse a path that spells the path of its servlet in another way. */
	private static boolean parse(LookupRequest request) {
		try {
			ServletRequestPathUtils.parseAndCache(request);
			return true;
		}
		catch (RuntimeException ex) {
			return false;
		}
	}

	/**
	 * Finds a configured key in the path as other servlets and WebSocket endpoints get
	 * it. Nothing checks their key again, so routing must agree with the container.
	 */
	private KeyRoute.@Nullable Found inContainer(LookupRequest request) {
		HttpServletMapping servlet = request.getHttpServletMapping();
		boolean mvc = DISPATCHER_SERVLET.equals(servlet.getServletName());
		if (mvc && request.getHeader("Upgrade") == null) {
			return null;
		}
		// the path of Spring MVC's own servlet is no part of a route
		boolean prefixed = mvc && servlet.getMappingMatch() == MappingMatch.PATH;
		String prefix = request.getServletContext().getContextPath() + (prefixed ? request.getServletPath() : "");
		List<String> segments = resolve(request.getRequestURI());
		// an expression and a numbered segment read the same path
		request.setAttribute(ServletView.ORIGINAL_PATH, "/" + String.join("/", segments));
		String path = segments.stream()
			.skip(StringUtils.countOccurrencesOf(prefix, "/"))
			.collect(Collectors.joining("/", "/", ""));
		request.setAttribute(ServletView.APPLICATION_PATH, path);
		KeyRoute.Found found = keyOf(this.routes.match(KeyRoutes.Mapped.NONE, PathContainer.parsePath(path),
				(variables) -> new ServletView(request, variables, !mvc && request.hasForm())));
		request.removeAttribute(ServletView.ORIGINAL_PATH);
		request.removeAttribute(ServletView.APPLICATION_PATH);
		return found;
	}

	/** Returns the segments of a path, still escaped, without dots and double slashes. */
	private static List<String> resolve(String path) {
		Deque<String> segments = new ArrayDeque<>();
		// the container does not decode what follows ';', so a broken escape gets here
		String plain = UrlPathHelper.defaultInstance.removeSemicolonContent(path);
		for (PathContainer.Element element : PathContainer.parsePath(plain).elements()) {
			if (element instanceof PathContainer.PathSegment segment) {
				String name = segment.valueToMatch();
				if (name.equals("..")) {
					segments.pollLast();
				}
				else if (!name.isEmpty() && !name.equals(".")) {
					segments.add(segment.value());
				}
			}
		}
		if (plain.endsWith("/")) {
			segments.add("");
		}
		return List.copyOf(segments);
	}

	private @Nullable Object handler(LookupRequest request) {
		for (HandlerMapping mapping : this.mappings) {
			Object handler;
			try {
				handler = (mapping instanceof MethodLookup methods) ? methods.find(request)
						: mapping.getHandler(request);
			}
			catch (Exception ex) {
				// Spring MVC responds with the reason
				return null;
			}
			if (handler != null) {
				return handler;
			}
		}
		return null;
	}

	/** Copy of a handler mapping that finds methods without their controllers. */
	private static final class MethodLookup extends RequestMappingInfoHandlerMapping {

		private static final String FOUND = MethodLookup.class.getName() + ".FOUND";

		/** Mappings with a key that a form may select, without their conditions on it. */
		private final List<Map.Entry<RequestMappingInfo, HandlerMethod>> byForm = new ArrayList<>();

		private MethodLookup(RequestMappingInfoHandlerMapping original, ApplicationContext context, KeyRoutes routes,
				boolean hiddenMethods) {
			setPatternParser(original.getPatternParser());
			setApiVersionStrategy(original.getApiVersionStrategy());
			setApplicationContext(context);
			original.getHandlerMethods().forEach((mapping, method) -> {
				registerMapping(mapping, method.getBean(), method.getMethod());
				routes.check(method, mapping.getPatternValues());
				if (routes.of(method) != null) {
					RequestMappingInfo.Builder loose = mapping.mutate().params();
					boolean hidden = hiddenMethods && !Collections.disjoint(mapping.getMethodsCondition().getMethods(),
							List.of(RequestMethod.PUT, RequestMethod.PATCH, RequestMethod.DELETE));
					this.byForm.add(Map.entry((hidden ? loose.methods() : loose).build(), method));
					if (hidden || (takesPost(mapping) && !mapping.getParamsCondition().isEmpty())) {
						warnOfFormChoice(mapping, method, original, routes);
					}
				}
			});
		}

		/** No error, because the clients may never send a form. */
		private static void warnOfFormChoice(RequestMappingInfo mapping, HandlerMethod method,
				RequestMappingInfoHandlerMapping all, KeyRoutes routes) {
			KeyRoute route = Objects.requireNonNull(routes.of(method));
			all.getHandlerMethods().forEach((each, other) -> {
				KeyRoute its = routes.of(other);
				boolean competes = (its != null) ? !its.place().isSame(route.place())
						: each.getParamsCondition().getExpressions().stream().allMatch(NameValueExpression::isNegated);
				if (competes && takesPost(each)
						&& !Collections.disjoint(mapping.getPatternValues(), each.getPatternValues())) {
					LoggerFactory.getLogger(KeyFinder.class)
						.warn("A form cannot choose {} over {}, because sm routes before it is read. Give both the same @ShardKey, or different paths",
								method, other);
				}
			});
		}

		private static boolean takesPost(RequestMappingInfo mapping) {
			Set<RequestMethod> methods = mapping.getMethodsCondition().getMethods();
			return methods.isEmpty() || methods.contains(RequestMethod.POST);
		}

		private @Nullable Object find(LookupRequest request) throws Exception {
			getHandler(request);
			return request.getAttribute(FOUND);
		}

		/** Returns nothing, so that Spring only resolves the API version before. */
		@Override
		protected @Nullable HandlerMethod getHandlerInternal(HttpServletRequest request) throws Exception {
			request.setAttribute(FOUND, lookUp((LookupRequest) request));
			return null;
		}

		private @Nullable HandlerMethod lookUp(LookupRequest request) throws Exception {
			String path = initLookupPath(request);
			try {
				return lookupHandlerMethod(path, request);
			}
			catch (ServletException ex) {
				if (!request.hasForm() && request.getParameter("_method") == null) {
					throw ex;
				}
				// the form is not read, but may have the parameter or method that is
				// missing
				RequestMappingInfo best = null;
				HandlerMethod method = null;
				for (Map.Entry<RequestMappingInfo, HandlerMethod> each : this.byForm) {
					RequestMappingInfo match = each.getKey().getMatchingCondition(request);
					if (match != null && (best == null || match.compareTo(best, request) < 0)) {
						best = match;
						method = each.getValue();
					}
				}
				if (best == null) {
					throw ex;
				}
				handleMatch(best, path, request);
				return method;
			}
		}

		@Override
		protected boolean isHandler(Class<?> beanType) {
			return false;
		}

		@Override
		protected @Nullable RequestMappingInfo getMappingForMethod(Method method, Class<?> handlerType) {
			return null;
		}

	}

}

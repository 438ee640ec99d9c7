package dev.sm.internal.services.keyvalue;

import jakarta.servlet.http.HttpServletRequest;

import org.springframework.web.bind.annotation.ModelAttribute;

/**
 * Base class for controllers that check access before anything else of a request is read.
 * Interceptors would only be called if the application's configuration of Spring MVC
 * includes them: one that extends {@code WebMvcConfigurationSupport}, or has another
 * mapping, bypasses them.
 */
abstract class GuardedController extends ErrorAnswers {

	private final RequestAccess access;

	GuardedController(RequestAccess access) {
		this.access = access;
	}

	@ModelAttribute
	final void check(HttpServletRequest request) {
		this.access.check(request);
	}

}

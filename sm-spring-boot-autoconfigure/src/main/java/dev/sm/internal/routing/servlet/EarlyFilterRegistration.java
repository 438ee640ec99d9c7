package dev.sm.internal.routing.servlet;

import jakarta.servlet.Filter;

import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.core.PriorityOrdered;

/**
 * Registration of a filter before those of the application, including those with the
 * highest precedence.
 *
 * @param <T> the type of the filter
 */
public final class EarlyFilterRegistration<T extends Filter> extends FilterRegistrationBean<T>
		implements PriorityOrdered {

	/**
	 * Creates a registration.
	 * @param filter the filter
	 * @param position its position among sm's filters, from 0
	 */
	public EarlyFilterRegistration(T filter, int position) {
		super(filter);
		setOrder(HIGHEST_PRECEDENCE + position);
	}

}

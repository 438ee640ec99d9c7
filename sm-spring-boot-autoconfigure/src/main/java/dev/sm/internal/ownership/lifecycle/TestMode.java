package dev.sm.internal.ownership.lifecycle;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.SingletonBeanRegistry;

/** Kind of test that an application context was created for. */
public enum TestMode {

	/** Spring's test framework has not created it. */
	NONE,

	/** A {@code @SpringBootTest} with all beans of the application. */
	APPLICATION,

	/** A test that replaces beans, or has only some classes or one module. */
	PARTIAL,

	/**
	 * A {@code @WebMvcTest} or {@code @WebFluxTest}, which lacks handlers and servers.
	 */
	WEB_SLICE;

	private static final String BEAN = "smTestMode";

	public static TestMode of(BeanFactory beans) {
		return beans.containsBean(BEAN) ? beans.getBean(BEAN, TestMode.class) : NONE;
	}

	/** Whether a bean that is missing here may exist in production. */
	public boolean lacksBeans() {
		return this == PARTIAL || this == WEB_SLICE;
	}

	public void registerWith(SingletonBeanRegistry beans) {
		beans.registerSingleton(BEAN, this);
	}

}

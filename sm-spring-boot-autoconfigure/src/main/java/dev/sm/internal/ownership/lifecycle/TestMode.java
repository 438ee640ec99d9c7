package dev.sm.internal.ownership.lifecycle;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.SingletonBeanRegistry;

/** Kind of test that an application context was created for. */
public enum TestMode {

	/** Spring's test framework has not created it. */
	NONE,

	/** Any test but a web slice, such as a {@code @SpringBootTest}. */
	APPLICATION,

	/**
	 * A {@code @WebMvcTest} or {@code @WebFluxTest}, which lacks handlers and servers.
	 */
	WEB_SLICE;

	private static final String BEAN = "smTestMode";

	public static TestMode of(BeanFactory beans) {
		return beans.containsBean(BEAN) ? beans.getBean(BEAN, TestMode.class) : NONE;
	}

	public void registerWith(SingletonBeanRegistry beans) {
		beans.registerSingleton(BEAN, this);
	}

}

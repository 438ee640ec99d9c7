package dev.sm.testkit;

import java.util.List;
import java.util.stream.Stream;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/**
 * Passes the events of a participant to the listeners of the test's context. It leaves
 * out the start and end of the participant's context, and the listeners that the
 * participant has itself.
 */
final class SharedListeners implements ApplicationListener<ApplicationEvent> {

	private final ApplicationContext participant;

	private final AbstractApplicationContext shared;

	private List<ApplicationListener<?>> known;

	private ApplicationEventMulticaster multicaster;

	SharedListeners(ApplicationContext participant, AbstractApplicationContext shared) {
		this.participant = participant;
		this.shared = shared;
	}

	@Override
	public void onApplicationEvent(ApplicationEvent event) {
		if (!(event instanceof ApplicationContextEvent)) {
			multicaster().multicastEvent(event);
		}
	}

	private synchronized ApplicationEventMulticaster multicaster() {
		List<ApplicationListener<?>> listeners = List.copyOf(this.shared.getApplicationListeners());
		if (!listeners.equals(this.known)) {
			this.known = listeners;
			this.multicaster = new SimpleApplicationEventMulticaster(this.shared.getBeanFactory());
			listeners.stream()
				.filter((listener) -> isOnlyShared(beanType(listener)))
				.forEach(this.multicaster::addApplicationListener);
			Stream.of(this.shared.getBeanNamesForType(ApplicationListener.class, true, false))
				.filter((name) -> !this.shared.getBeanFactory().containsSingleton(name)
						&& isOnlyShared(this.shared.getType(name)))
				.forEach(this.multicaster::addApplicationListenerBean);
		}
		return this.multicaster;
	}

	private Class<?> beanType(ApplicationListener<?> listener) {
		// the listener's id would not tell two beans apart that inherit one method
		return (listener instanceof ApplicationListenerMethodAdapter)
				? AutoProxyUtils.determineTargetClass(this.shared.getBeanFactory(),
						(String) ReflectionTestUtils.getField(listener, "beanName"))
				: AopProxyUtils.ultimateTargetClass(listener);
	}

	private boolean isOnlyShared(Class<?> type) {
		return type == null
				|| this.participant.getBeanNamesForType(ClassUtils.getUserClass(type), true, false).length == 0;
	}

}

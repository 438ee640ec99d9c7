package dev.sm.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.OrderUtils;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Passes the events of a participant to the listeners of the test's context. It leaves
 * out the start and end of the participant's context, and the listeners that the
 * participant has itself.
 */
final class SharedListeners {

	private final AbstractApplicationContext participant;

	private final AbstractApplicationContext shared;

	/** Whether the participant has a shared bean under another name. */
	private final Predicate<String> hidden;

	private List<ApplicationListener<?>> known;

	private final List<Adapter> added = new ArrayList<>();

	SharedListeners(AbstractApplicationContext participant, AbstractApplicationContext shared,
			Predicate<String> hidden) {
		this.hidden = hidden;
		this.participant = participant;
		this.shared = shared;
	}

	/** A test may add and remove listeners at any time. */
	synchronized void update() {
		List<ApplicationListener<?>> listeners = List.copyOf(this.shared.getApplicationListeners());
		if (listeners.equals(this.known)) {
			return;
		}
		this.known = listeners;
		this.added.forEach(this.participant::removeApplicationListener);
		this.added.clear();
		List<ApplicationListener<?>> others = new ArrayList<>(listeners);
		for (String name : this.shared.getBeanNamesForType(ApplicationListener.class, true, false)) {
			Object singleton = this.shared.getBeanFactory()
				.containsSingleton(BeanFactoryUtils.transformedBeanName(name)) ? this.shared.getBean(name) : null;
			others.remove(singleton);
			if (!isOwn(name)) {
				add((singleton != null) ? singleton : this.shared.getType(name)).addApplicationListenerBean(name);
			}
		}
		for (ApplicationListener<?> listener : others) {
			// the listener's id would not tell two beans apart that inherit one method
			if (!(listener instanceof ApplicationListenerMethodAdapter
					&& isOwn((String) ReflectionTestUtils.getField(listener, "beanName")))) {
				add(listener).addApplicationListener(listener);
			}
		}
		this.added.forEach(this.participant::addApplicationListener);
	}

	private ApplicationEventMulticaster add(Object listener) {
		int order = (listener instanceof Ordered ordered) ? ordered.getOrder()
				: OrderUtils.getOrder(
						(listener instanceof Class<?> type) ? type : AopProxyUtils.ultimateTargetClass(listener),
						Ordered.LOWEST_PRECEDENCE);
		ApplicationEventMulticaster multicaster = new SimpleApplicationEventMulticaster(this.shared.getBeanFactory());
		this.added.add(new Adapter(multicaster, order));
		return multicaster;
	}

	private boolean isOwn(String name) {
		return this.participant.containsLocalBean(name) || this.hidden.test(name);
	}

	/** One listener, with Spring's own choice of its events. */
	private record Adapter(ApplicationEventMulticaster multicaster,
			int order) implements ApplicationListener<ApplicationEvent>, Ordered {

		@Override
		public int getOrder() {
			return this.order;
		}

		@Override
		public void onApplicationEvent(ApplicationEvent event) {
			if (!(event instanceof ApplicationContextEvent)) {
				this.multicaster.multicastEvent(event);
			}
		}

		@Override
		public boolean supportsAsyncExecution() {
			return false;
		}

	}

}

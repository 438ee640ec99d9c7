package dev.sm.testkit;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.OrderUtils;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/**
 * Passes the events of a participant to the listeners of the test's context. It leaves
 * out the start and end of the participant's context, and the listeners that the
 * participant has itself.
 */
final class SharedListeners {

	private final AbstractApplicationContext participant;

	private final AbstractApplicationContext shared;

	private Set<ApplicationListener<?>> known = Set.of();

	private List<Adapter> added = List.of();

	SharedListeners(AbstractApplicationContext participant, AbstractApplicationContext shared) {
		this.participant = participant;
		this.shared = shared;
	}

	/** A test may add and remove listeners at any time. */
	synchronized void update() {
		Set<ApplicationListener<?>> listeners = new LinkedHashSet<>(this.shared.getApplicationListeners());
		this.shared.getBeansOfType(ApplicationListener.class, true, false).values().forEach(listeners::add);
		if (!listeners.equals(this.known)) {
			this.known = listeners;
			this.added.forEach(this.participant::removeApplicationListener);
			this.added = listeners.stream()
				.filter((listener) -> isOnlyShared(beanType(listener)))
				.map(Adapter::new)
				.toList();
			this.added.forEach(this.participant::addApplicationListener);
		}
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
				|| Stream.of(this.participant.getBeanNamesForType(ClassUtils.getUserClass(type), true, false))
					.map(this.participant::getType)
					.noneMatch((own) -> ClassUtils.getUserClass(own) == ClassUtils.getUserClass(type));
	}

	private static final class Adapter extends GenericApplicationListenerAdapter {

		private final ApplicationListener<?> listener;

		private Adapter(ApplicationListener<?> listener) {
			super(listener);
			this.listener = listener;
		}

		@Override
		public boolean supportsEventType(ResolvableType type) {
			return !ApplicationContextEvent.class.isAssignableFrom(type.toClass()) && super.supportsEventType(type);
		}

		@Override
		public boolean supportsAsyncExecution() {
			return this.listener.supportsAsyncExecution();
		}

		@Override
		public int getOrder() {
			return (this.listener instanceof Ordered) ? super.getOrder()
					: OrderUtils.getOrder(AopProxyUtils.ultimateTargetClass(this.listener), LOWEST_PRECEDENCE);
		}

	}

}

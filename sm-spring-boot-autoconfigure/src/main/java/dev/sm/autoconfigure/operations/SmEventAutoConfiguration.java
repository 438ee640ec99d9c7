package dev.sm.autoconfigure.operations;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.event.OperatorLog;
import dev.sm.event.SmEvent;
import dev.sm.internal.operations.event.AsyncEventPublisher;
import dev.sm.internal.operations.event.HandoffListener;
import dev.sm.internal.operations.event.OperatorAudit;
import dev.sm.internal.operations.event.OwnershipEvents;
import dev.sm.internal.operations.event.PoolEvents;
import dev.sm.internal.operations.event.PublishedOperatorLog;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.observation.ObservedHandoffs;
import dev.sm.internal.ownership.runtime.ShardingRuntime;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/**
 * Auto-configuration of application events about shards, participants, pools, nodes, and
 * actions of operators.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = { SmAutoConfiguration.class, SmObservationAutoConfiguration.class })
// a child context would publish its parent's events a second time
@ConditionalOnBean(value = SmProperties.class, search = SearchStrategy.CURRENT)
public final class SmEventAutoConfiguration {

	private static final String AUDIT = "org.springframework.boot.actuate.audit.AuditEvent";

	@Bean(destroyMethod = "close")
	AsyncEventPublisher smEvents(ApplicationEventPublisher publisher, ObjectProvider<ObservedHandoffs> handoffs) {
		List<Consumer<? super SmEvent>> listeners = new ArrayList<>();
		listeners.add(publisher::publishEvent);
		handoffs.ifAvailable(listeners::add);
		return new AsyncEventPublisher(listeners);
	}

	@Bean
	Timeline smTimeline(SmProperties properties) {
		return new Timeline(System::currentTimeMillis, properties.coordination().sessionTtl());
	}

	/** Never lazy, because nothing injects it. */
	@Bean
	@Lazy(false)
	OwnershipEvents smOwnershipEvents(ShardingRuntime runtime, AsyncEventPublisher publisher, Timeline timeline,
			ObjectProvider<HandoffListener> listeners) {
		OwnershipEvents events = new OwnershipEvents(runtime, publisher, timeline, listeners.orderedStream().toList());
		runtime.addListener(events::onChange);
		return events;
	}

	@Bean
	PoolEvents smPoolEvents(AsyncEventPublisher publisher) {
		return new PoolEvents(publisher::publish);
	}

	@Bean
	@ConditionalOnMissingBean
	OperatorLog smOperatorLog(ApplicationContext context) {
		OperatorLog log = new PublishedOperatorLog(context);
		return ClassUtils.isPresent(AUDIT, context.getClassLoader()) ? new OperatorAudit(log, context) : log;
	}

}

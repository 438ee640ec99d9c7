package dev.sm.internal.handler;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.start.StartFailureException;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;

/**
 * Registry of the {@link ShardHandler} beans, with a shard callback for each.
 * Thread-safe.
 */
public final class ShardHandlers {

	private final Map<String, ShardCallback> callbacks;

	private final Map<String, HandlerMethods> methods;

	private ShardHandlers(Map<String, ShardCallback> callbacks, Map<String, HandlerMethods> methods) {
		this.methods = methods;
		this.callbacks = Collections.unmodifiableMap(callbacks);
	}

	/**
	 * Finds the handlers of a bean factory, including lazy ones, and creates those that
	 * do not exist yet. Call it when the singletons exist. For a lazy bean of a factory
	 * method, that method or its return type must have the annotation.
	 * @param defaultService the service of handlers that name none
	 * @throws InvalidShardHandlerException if a handler has an invalid method
	 * @throws StartFailureException if a service has two handlers
	 */
	public static ShardHandlers of(ConfigurableListableBeanFactory beanFactory, String defaultService) {
		ShardHandlerBeans beans = new ShardHandlerBeans(beanFactory);
		Map<String, ShardCallback> callbacks = new TreeMap<>();
		Map<String, HandlerMethods> byService = new TreeMap<>();
		Set<String> names = beans.names();
		beans.refuseStrayMethods(names);
		for (String name : names) {
			Object bean = beans.bean(name);
			Class<?> type = beans.type(bean);
			String description = "bean '" + name + "' of class " + type.getName();
			String service = beans.service(name, type, defaultService);
			HandlerMethods methods = new HandlerMethods(type, bean);
			ShardCallback callback = new BeanShardCallback(service, description, methods,
					new ShardResources(beanFactory));
			ShardCallback other = callbacks.put(service, callback);
			if (other != null) {
				throw duplicate(service, other, callback);
			}
			byService.put(service, methods);
		}
		return new ShardHandlers(callbacks, byService);
	}

	/** Returns the failure for a service that has more than one shard handler. */
	public static StartFailureException duplicate(String service, ShardCallback first, ShardCallback second) {
		return new StartFailureException(
				"The service '" + service + "' has more than one shard handler: " + first + ", " + second + ".",
				"Keep one of these beans, or name another service in the @ShardHandler of the others.");
	}

	/**
	 * Whether a handler defines the shards, so that its service has no fixed ones.
	 * @return whether it has a method with {@link ShardIds}
	 */
	private static boolean namesShards(Class<?> type) {
		return !MethodIntrospector.selectMethods(type, (MethodFilter) HandlerEvent.IDS::isOn).isEmpty();
	}

	/**
	 * Returns the services whose handlers define the shards, without creating a bean.
	 * @param defaultService the service of handlers that name none
	 */
	public static Set<String> servicesWithNamedShards(ConfigurableListableBeanFactory beanFactory,
			String defaultService) {
		ShardHandlerBeans beans = new ShardHandlerBeans(beanFactory);
		Set<String> services = new TreeSet<>();
		for (String name : beans.names()) {
			Class<?> type = beanFactory.getType(name, false);
			if (type != null && namesShards(ClassUtils.getUserClass(type))) {
				services.add(beans.service(name, ClassUtils.getUserClass(type), defaultService));
			}
		}
		return services;
	}

	/** Fails if the handler of a service does not fit the kind of its shards. */
	public void checkShards(String service, boolean fixed, boolean named) {
		HandlerMethods methods = this.methods.get(service);
		if (methods != null) {
			methods.checkShards(fixed, named);
		}
	}

	public Map<String, ShardCallback> callbacks() {
		return this.callbacks;
	}

}

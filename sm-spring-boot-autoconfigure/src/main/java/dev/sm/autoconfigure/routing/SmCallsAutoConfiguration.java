package dev.sm.autoconfigure.routing;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.call.InvalidKeyedMethodException;
import dev.sm.internal.call.KeyedDeclaration;
import dev.sm.internal.call.KeyedMethodAdvisor;
import dev.sm.internal.call.RunningCalls;
import dev.sm.internal.call.ServedShards;
import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.internal.ownership.OwnedWithoutHandler;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.start.StartFailureException;

import org.springframework.aop.config.AopConfigUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Auto-configuration of keyed methods, and of the port on which instances call and watch
 * each other. An application that owns no shards and makes no calls gets no port and no
 * thread from it.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class)
@ConditionalOnBean(SmProperties.class)
@Import({ SmCallsAutoConfiguration.AutoProxyRegistrar.class, ShardArguments.class })
public final class SmCallsAutoConfiguration {

	private static final List<String> OPEN_IN_VIEW = List.of(
			"org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor",
			"org.springframework.orm.jpa.support.OpenEntityManagerInViewFilter");

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static KeyedMethodAdvisor smKeyedMethodAdvisor(ObjectProvider<CallsLifecycle> provider) {
		SingletonSupplier<CallsLifecycle> lifecycle = SingletonSupplier.of(provider::getObject);
		return new KeyedMethodAdvisor(() -> lifecycle.obtain().calls());
	}

	/** Lazy, as are the next two, because only beans that exist show their classes. */
	@Bean
	@Lazy
	Declarations smKeyedDeclarations(ConfigurableListableBeanFactory beans, SmProperties properties,
			Environment environment, ShardingRuntime runtime) {
		List<KeyedDeclaration> all = KeyedDeclaration.findIn(beans, properties.determineService(environment));
		for (KeyedDeclaration declaration : all) {
			if (!runtime.services().contains(declaration.service())) {
				throw new InvalidKeyedMethodException(declaration.method(),
						"names the service '" + declaration.service() + "', but this application takes part in "
								+ runtime.services(),
						"Name one of them, or set 'sm.shards.services." + declaration.service() + ".count'.");
			}
		}
		if (!all.isEmpty()) {
			checkApplication(beans, ClassUtils.getQualifiedMethodName(all.get(0).method()));
		}
		return new Declarations(all);
	}

	private static void checkApplication(ConfigurableListableBeanFactory beans, String method) {
		ClassLoader classLoader = beans.getBeanClassLoader();
		if (!ClientLibrary.JACKSON.isPresent(classLoader)) {
			throw ClientLibrary.JACKSON.missingFor("The values of the keyed method " + method + " travel as JSON",
					"remove @ShardKey", classLoader);
		}
		if (OPEN_IN_VIEW.stream()
			.filter((name) -> ClassUtils.isPresent(name, classLoader))
			.anyMatch((name) -> beans.getBeanNamesForType(ClassUtils.resolveClassName(name, classLoader)).length > 0)) {
			throw new StartFailureException("The application has the keyed method " + method
					+ ", and 'spring.jpa.open-in-view' is on, as it is by default. A request would then hold a database "
					+ "connection while it waits for a call that needs another one, until the pool has none left.",
					"Set 'spring.jpa.open-in-view=false'.", null);
		}
	}

	@Bean
	@Lazy
	OwnedWithoutHandler smServicesOfKeyedMethods(Declarations declarations) {
		return new OwnedWithoutHandler(declarations.services());
	}

	@Bean
	@Lazy
	ServedShards smServedShards(Declarations declarations, ShardingRuntime runtime) {
		// the wait for calls is a part of the drop, and must leave time for the handler
		Map<String, Duration> drainTimeouts = declarations.services()
			.stream()
			.collect(Collectors.toMap((service) -> service,
					(service) -> runtime.settings(service).handlerTimeout().dividedBy(2)));
		return new ServedShards(drainTimeouts);
	}

	@Bean
	RunningCalls smRunningCalls(SmProperties properties) {
		return new RunningCalls(properties.calls().timeout(), properties.calls().concurrency());
	}

	@Bean
	CallsLifecycle smCallsLifecycle(ApplicationContext context) {
		return new CallsLifecycle(context);
	}

	@Bean
	PortServicesLifecycle smPortServicesLifecycle(CallsLifecycle port) {
		return new PortServicesLifecycle(port);
	}

	@Bean
	LateExecutorsLifecycle smLateExecutorsLifecycle(ConfigurableApplicationContext context, CallsLifecycle port) {
		return new LateExecutorsLifecycle(context, port);
	}

	record Declarations(List<KeyedDeclaration> all) {

		Set<String> services() {
			return this.all.stream().map(KeyedDeclaration::service).collect(Collectors.toSet());
		}

	}

	/** Keyed methods need proxies even if {@code spring.aop.auto} is off. */
	static final class AutoProxyRegistrar implements ImportBeanDefinitionRegistrar {

		@Override
		public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
			AopConfigUtils.registerAutoProxyCreatorIfNecessary(registry);
		}

	}

}

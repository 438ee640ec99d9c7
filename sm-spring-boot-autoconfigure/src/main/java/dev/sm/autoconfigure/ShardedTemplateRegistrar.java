package dev.sm.autoconfigure;

import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.cache.ShardedOperations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.bootstrap.Pools;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;

/**
 * Registrar that adds a template bean for each pool, with the pool's name. An
 * application's bean with that name takes precedence. If it is a template, it replaces
 * that of sm. Otherwise, that of sm gets another bean name, and the pool's name as its
 * qualifier.
 */
final class ShardedTemplateRegistrar implements ImportBeanDefinitionRegistrar {

	private static final Bindable<Map<String, Object>> POOLS = Bindable.mapOf(String.class, Object.class);

	private final BeanFactory beanFactory;

	private final Environment environment;

	ShardedTemplateRegistrar(BeanFactory beanFactory, Environment environment) {
		this.beanFactory = beanFactory;
		this.environment = environment;
	}

	@Override
	public void registerBeanDefinitions(AnnotationMetadata importing, BeanDefinitionRegistry registry) {
		Set<String> pools = configuredPools(this.environment);
		if (pools.isEmpty()) {
			register(DefaultPool.NAME, true, true, registry);
			if (names(NodeConnectionDetails.class).length > 0) {
				// The start checks the details. Not by creating the template: they may
				// all be for other pools, and there may be no default pool then.
				for (String name : names(Pools.class)) {
					registry.getBeanDefinition(name).setLazyInit(false);
				}
			}
		}
		for (String pool : pools) {
			boolean unqualified = pools.size() == 1 || DefaultPool.NAME.equals(pool)
					|| !pools.contains(DefaultPool.NAME);
			register(pool, unqualified, false, registry);
		}
		if (pools.size() > 1) {
			registry.registerBeanDefinition("smPoolNameResolverInstaller",
					new RootBeanDefinition(PoolNameAutowireCandidateResolver.Installer.class));
		}
	}

	static Set<String> configuredPools(Environment environment) {
		Map<String, Object> pools = SettingsBinder.get(environment).bind("sm.cache.pools", POOLS).orElse(Map.of());
		Set<String> names = new LinkedHashSet<>(pools.keySet());
		names.removeIf((name) -> isStartOfAnotherName(name, pools));
		return names;
	}

	/**
	 * Spring Boot also binds the variables {@code SM_CACHE_POOLS_USER_SESSIONS_*} to the
	 * pool {@code user-sessions}. In the untyped map, they look like a pool {@code user}.
	 */
	private static boolean isStartOfAnotherName(String name, Map<String, Object> pools) {
		return pools.get(name) instanceof Map<?, ?> properties && properties.keySet()
			.stream()
			.allMatch((key) -> pools.keySet().stream().anyMatch((other) -> other.startsWith(name + "-" + key)));
	}

	private String[] names(Class<?> type) {
		return ((ListableBeanFactory) this.beanFactory).getBeanNamesForType(type, true, false);
	}

	private void register(String pool, boolean unqualified, boolean lazy, BeanDefinitionRegistry registry) {
		boolean taken = registry.isBeanNameInUse(pool);
		if (taken && this.beanFactory.isTypeMatch(pool, ShardedOperations.class)) {
			return;
		}
		RootBeanDefinition definition = new RootBeanDefinition(ShardedTemplateBean.class);
		definition.setTargetType(ShardedTemplate.class);
		definition.setFactoryMethodName("create");
		definition.getConstructorArgumentValues().addIndexedArgumentValue(0, pool);
		definition.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR);
		definition.addQualifier(new AutowireCandidateQualifier(Qualifier.class, pool));
		definition.setFallback(!unqualified);
		definition.setLazyInit(lazy);
		registry.registerBeanDefinition(taken ? PoolSettingsMapper.PREFIX + pool : pool, definition);
	}

	/** Factory for the template beans. */
	static final class ShardedTemplateBean {

		private ShardedTemplateBean() {
		}

		static ShardedTemplate create(String pool, ShardedTemplates templates, BeanFactory beans) {
			if (!templates.names().contains(pool)) {
				throw PoolSettingsMapper.unconfigured(pool);
			}
			beans.getBeanProvider(DefaultPool.class).forEach(DefaultPool::check);
			return templates.get(pool);
		}

	}

}

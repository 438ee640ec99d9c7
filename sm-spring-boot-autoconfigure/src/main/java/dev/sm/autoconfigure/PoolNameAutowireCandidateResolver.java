package dev.sm.autoconfigure;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import dev.sm.cache.ShardedOperations;
import dev.sm.internal.start.RelaxedNames;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.beans.factory.support.AutowireCandidateResolver;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

/**
 * Resolver that gives a parameter or a field the template of the pool that it is named
 * after, and leaves every other decision to the application's resolver. As usual in
 * Spring, a primary bean takes precedence over the name.
 * <p>
 * Bean definitions cannot express this. Spring prefers the pool {@code default} before it
 * compares names, so a parameter {@code sessions} would silently get the wrong pool. And
 * a class {@code Sessions} of the application may already have that bean name.
 */
final class PoolNameAutowireCandidateResolver implements AutowireCandidateResolver {

	private final AutowireCandidateResolver delegate;

	private final BeanFactory beans;

	private final Set<String> pools;

	private PoolNameAutowireCandidateResolver(AutowireCandidateResolver delegate, BeanFactory beans,
			Set<String> pools) {
		this.delegate = delegate;
		this.beans = beans;
		this.pools = pools;
	}

	@Override
	public boolean isAutowireCandidate(BeanDefinitionHolder candidate, DependencyDescriptor descriptor) {
		String named = namedTemplate(descriptor);
		return (named == null || candidate.matchesName(named) || candidate.getBeanDefinition().isPrimary())
				&& this.delegate.isAutowireCandidate(candidate, descriptor);
	}

	/**
	 * Returns the name of the template bean that an injection point is named after, or
	 * {@code null} if it has a qualifier, takes several beans, or names no pool.
	 */
	private @Nullable String namedTemplate(DependencyDescriptor descriptor) {
		if (!ShardedOperations.class.isAssignableFrom(descriptor.getDependencyType()) || hasQualifier(descriptor)
				|| takesSeveralBeans(descriptor)) {
			return null;
		}
		String name = nameOf(descriptor);
		String pool = (name != null) ? RelaxedNames.spellingAmong(this.pools, name) : null;
		if (name == null || !this.pools.contains(pool)) {
			return null;
		}
		return Stream.of(name, pool, PoolSettingsMapper.PREFIX + pool)
			.filter((bean) -> this.beans.containsBean(bean) && this.beans.isTypeMatch(bean, ShardedOperations.class))
			.findFirst()
			.orElse(null);
	}

	/** Spring also asks for each element of an array, a collection or a map. */
	private static boolean takesSeveralBeans(DependencyDescriptor descriptor) {
		Class<?> type = descriptor.getDeclaredType();
		return type.isArray() || Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
	}

	/**
	 * Returns the name of an injection point. For a constructor's parameter, it returns
	 * the qualifier of the field with that name, if there is one, because Lombok does not
	 * copy a qualifier from a field to its parameter.
	 */
	private static @Nullable String nameOf(DependencyDescriptor descriptor) {
		String name = descriptor.getDependencyName();
		Field field = (name != null && descriptor.getMember() instanceof Constructor)
				? ReflectionUtils.findField(descriptor.getMember().getDeclaringClass(), name) : null;
		Qualifier qualifier = (field != null) ? field.getAnnotation(Qualifier.class) : null;
		return (qualifier != null) ? qualifier.value() : name;
	}

	@Override
	public boolean isRequired(DependencyDescriptor descriptor) {
		return this.delegate.isRequired(descriptor);
	}

	@Override
	public boolean hasQualifier(DependencyDescriptor descriptor) {
		return this.delegate.hasQualifier(descriptor);
	}

	@Override
	public @Nullable String getSuggestedName(DependencyDescriptor descriptor) {
		return this.delegate.getSuggestedName(descriptor);
	}

	@Override
	public @Nullable Object getSuggestedValue(DependencyDescriptor descriptor) {
		return this.delegate.getSuggestedValue(descriptor);
	}

	@Override
	public @Nullable Object getLazyResolutionProxyIfNecessary(DependencyDescriptor descriptor,
			@Nullable String beanName) {
		return this.delegate.getLazyResolutionProxyIfNecessary(descriptor, beanName);
	}

	@Override
	public @Nullable Class<?> getLazyResolutionProxyClass(DependencyDescriptor descriptor, @Nullable String beanName) {
		return this.delegate.getLazyResolutionProxyClass(descriptor, beanName);
	}

	/** A copy is for another bean factory, which does not have these pools. */
	@Override
	public AutowireCandidateResolver cloneIfNecessary() {
		return this.delegate.cloneIfNecessary();
	}

	/** Post-processor that installs the resolver in an application with several pools. */
	static final class Installer implements BeanFactoryPostProcessor {

		@Override
		public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
			if (beans instanceof DefaultListableBeanFactory factory) {
				Environment environment = factory.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME,
						Environment.class);
				factory.setAutowireCandidateResolver(
						new PoolNameAutowireCandidateResolver(factory.getAutowireCandidateResolver(), factory,
								ShardedTemplateRegistrar.configuredPools(environment)));
			}
		}

	}

}

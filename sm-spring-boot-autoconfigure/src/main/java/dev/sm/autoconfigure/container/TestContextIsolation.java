package dev.sm.autoconfigure.container;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.ownership.TestPrefix;
import dev.sm.internal.ownership.lifecycle.CreatedBeans;
import dev.sm.internal.ownership.lifecycle.TestMode;
import dev.sm.internal.ownership.runtime.ShardWait;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.Assert;

/**
 * Factory for a customizer that makes each context of Spring's test framework the only
 * instance of its application, and lets tests begin when its shards are held. The
 * framework keeps contexts open for further tests. With the same prefix, they would share
 * their shards.
 */
final class TestContextIsolation implements ContextCustomizerFactory {

	private static final String PREFIX = "sm.coordination.prefix";

	/** The settings that need a server, or a part of sm that a web slice lacks. */
	private static final Pattern NOT_IN_SLICES = Pattern.compile("sm\\.(cache|console|participant|pushgateway"
			+ "|coordination\\.(jdbc|etcd|raft)|routing\\.(services|forward\\.ssl)"
			+ "|shards\\.(state-store|(services.+\\.)?program))");

	@Override
	public ContextCustomizer createContextCustomizer(Class<?> testClass,
			List<ContextConfigurationAttributes> configurations) {
		MergedAnnotations annotations = MergedAnnotations.search(SearchStrategy.TYPE_HIERARCHY)
			.withEnclosingClasses(TestContextAnnotationUtils::searchEnclosingClass)
			.from(testClass);
		boolean slice = annotations.isPresent("org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest")
				|| annotations.isPresent("org.springframework.boot.webflux.test.autoconfigure.WebFluxTest");
		boolean module = annotations.isPresent("org.springframework.modulith.test.ApplicationModuleTest");
		return new Customizer(slice ? TestMode.WEB_SLICE : module ? TestMode.PARTIAL : TestMode.APPLICATION);
	}

	private static boolean hasAllBeans(MergedContextConfiguration test) {
		// the customizer for @MockitoBean and the like is not public
		return test.getContextCustomizers()
			.stream()
			.noneMatch(
					(each) -> each.getClass().getName().startsWith("org.springframework.test.context.bean.override."))
				&& Stream.of(test.getClasses())
					.anyMatch((type) -> AnnotatedElementUtils.hasAnnotation(type, SpringBootConfiguration.class));
	}

	/** Takes precedence over the application's files, but not over what the test sets. */
	private static void useOwnPrefix(ConfigurableEnvironment environment) {
		String prefix = TestPrefix.create(Binder.get(environment).bind(PREFIX, String.class).orElseGet(() -> "/sm"));
		MapPropertySource own = new MapPropertySource("smTest", Map.of(PREFIX, prefix));
		MutablePropertySources sources = environment.getPropertySources();
		sources.stream()
			.filter(OriginTrackedMapPropertySource.class::isInstance)
			.findFirst()
			.ifPresentOrElse((file) -> sources.addBefore(file.getName(), own), () -> sources.addLast(own));
	}

	private static void useNoServers(ConfigurableApplicationContext context) {
		context.getEnvironment()
			.getPropertySources()
			.addFirst(new MapPropertySource("smWebSlice",
					Map.of("sm.coordination.type", "local", PREFIX, TestPrefix.create("/sm"))));
		ConfigurationPropertiesBindHandlerAdvisor advisor = (parent) -> new AbstractBindHandler(parent) {

			@Override
			public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target,
					BindContext binding) {
				return NOT_IN_SLICES.matcher(name.toString()).matches() ? null : super.onStart(name, target, binding);
			}

		};
		context.getBeanFactory().registerSingleton("smWebSliceBinding", advisor);
	}

	/**
	 * Waits after the application's runners and listeners, which handlers may depend on.
	 */
	private static void awaitShardsAtEachStart(ConfigurableApplicationContext context, ShardingRuntime runtime) {
		ShardWait wait = new ShardWait(runtime, context.getBean(SmProperties.class).coordination().startTimeout());
		JobRuntime jobs = context.getBean(JobRuntime.class);
		Consumer<String> await = (service) -> wait.awaitAll(service, () -> jobs.isLoading(service));
		runtime.whenJoined(await);
		context.addApplicationListener((event) -> {
			if ((event instanceof ApplicationReadyEvent ready && ready.getApplicationContext() == context)
					|| (event instanceof ContextStartedEvent && event.getSource() == context)) {
				runtime.services().forEach(await);
			}
		});
		// only a SpringApplication reports that it is ready
		if (!context.containsLocalBean("springApplicationArguments")) {
			runtime.services().forEach(await);
		}
	}

	/**
	 * Fails for a property that a {@code DynamicPropertyRegistrar} adds after the
	 * binding. The test would use the servers of the configuration files instead.
	 */
	private static final class LatePropertiesCheck implements BeanPostProcessor {

		private final MutablePropertySources sources;

		private volatile @Nullable List<String> bound;

		LatePropertiesCheck(MutablePropertySources sources) {
			this.sources = sources;
		}

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			if (bean instanceof SmProperties) {
				this.bound = dynamicProperties();
			}
			List<String> bound = this.bound;
			if (bound != null) {
				dynamicProperties().forEach((key) -> Assert.state(bound.contains(key),
						() -> "A DynamicPropertyRegistrar sets '" + key
								+ "' too late: a servlet filter or another early bean "
								+ "has injected a bean of sm. Inject it with @Lazy, or use @DynamicPropertySource"));
			}
			return bean;
		}

		private List<String> dynamicProperties() {
			return (this.sources.get("Dynamic Test Properties") instanceof MapPropertySource source)
					? Stream.of(source.getPropertyNames()).filter((key) -> key.startsWith("sm.")).toList() : List.of();
		}

	}

	/** Equal for all tests of a kind, so that they can share a context. */
	private record Customizer(TestMode mode) implements ContextCustomizer {

		@Override
		public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration test) {
			TestMode actual = (this.mode.lacksBeans() || hasAllBeans(test)) ? this.mode : TestMode.PARTIAL;
			actual.registerWith(context.getBeanFactory());
			if (this.mode == TestMode.WEB_SLICE) {
				useNoServers(context);
			}
			else {
				useOwnPrefix(context.getEnvironment());
				context.getBeanFactory()
					.addBeanPostProcessor(new LatePropertiesCheck(context.getEnvironment().getPropertySources()));
			}
			context.addApplicationListener((event) -> {
				if (event instanceof ContextRefreshedEvent && event.getSource() == context) {
					CreatedBeans.of(context.getBeanFactory(), ShardingRuntime.class)
						.forEach((runtime) -> awaitShardsAtEachStart(context, runtime));
				}
			});
		}

	}

}

package dev.sm.testkit;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;

import org.springframework.beans.factory.annotation.ParameterResolutionDelegate;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.test.context.BootstrapWith;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.util.Assert;

/**
 * What {@link SmTest} stands for.
 */
final class SmTestExtension
		implements InvocationInterceptor, BeforeTestExecutionCallback, AfterEachCallback, ParameterResolver {

	private static final Namespace NAMESPACE = Namespace.create(SmTestExtension.class);

	/** After the callbacks of all extensions, so that {@code @Sql} has run. */
	@Override
	public void interceptBeforeEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> method,
			ExtensionContext context) throws Throwable {
		cluster(context);
		invocation.proceed();
	}

	@Override
	public void beforeTestExecution(ExtensionContext context) {
		cluster(context);
	}

	@Override
	public void afterEach(ExtensionContext context) {
		SimulatedCluster cluster = context.getStore(NAMESPACE).remove(SimulatedCluster.class, SimulatedCluster.class);
		if (cluster != null) {
			cluster.close();
		}
	}

	@Override
	public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
		Class<?> type = parameter.getParameter().getType();
		boolean supported = context.getTestMethod().isPresent()
				&& (type == SimulatedCluster.class || type == VirtualClock.class);
		Assert.state(
				!supported
						|| !ParameterResolutionDelegate.isAutowirable(parameter.getParameter(), parameter.getIndex()),
				() -> "The " + type.getSimpleName()
						+ " of an @SmTest is no bean. Remove @Autowired from the parameter");
		return supported;
	}

	@Override
	public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
		SimulatedCluster cluster = cluster(context);
		return (parameter.getParameter().getType() == VirtualClock.class) ? cluster.clock() : cluster;
	}

	private static SimulatedCluster cluster(ExtensionContext context) {
		SimulatedCluster cluster = context.getStore(NAMESPACE).get(SimulatedCluster.class, SimulatedCluster.class);
		return (cluster != null) ? cluster : create(context);
	}

	private static SimulatedCluster create(ExtensionContext context) {
		SmTest annotation = outwards(context)
			.map((each) -> AnnotatedElementUtils.findMergedAnnotation(each.getRequiredTestClass(), SmTest.class))
			.filter(Objects::nonNull)
			.findFirst()
			.orElseThrow();
		ApplicationContext parent = outwards(context).filter((each) -> usesSpring(each.getRequiredTestClass()))
			.findFirst()
			.map(SpringExtension::getApplicationContext)
			.orElse(null);
		SimulatedCluster cluster = SimulatedCluster.builder()
			.service(annotation.service(), annotation.shards())
			.handlerTimeout(duration(annotation.handlerTimeout()))
			.recoveryGrace(duration(annotation.recoveryGrace()))
			.sessionTtl(duration(annotation.sessionTtl()))
			.seed(annotation.seed())
			.beans(parent, annotation.value())
			.properties(annotation.properties())
			.build();
		// before the start, so that it is closed if that fails
		context.getStore(NAMESPACE).put(SimulatedCluster.class, cluster);
		for (int number = 1; number <= annotation.participants(); number++) {
			cluster.start("p" + number);
		}
		if (annotation.participants() > 0) {
			cluster.settleBeforeTest();
		}
		return cluster;
	}

	/** A nested class may run inside a subclass of the class that declares it. */
	private static Stream<ExtensionContext> outwards(ExtensionContext context) {
		return Stream.iterate(context, (each) -> each.getTestClass().isPresent(),
				(each) -> each.getParent().orElseThrow());
	}

	private static boolean usesSpring(Class<?> test) {
		return TestContextAnnotationUtils.hasAnnotation(test, ContextConfiguration.class)
				|| TestContextAnnotationUtils.hasAnnotation(test, BootstrapWith.class)
				|| AnnotationSupport.findRepeatableAnnotations(test, ExtendWith.class)
					.stream()
					.anyMatch((extensions) -> List.of(extensions.value()).contains(SpringExtension.class));
	}

	private static Duration duration(String text) {
		return DurationStyle.detectAndParse(text);
	}

}

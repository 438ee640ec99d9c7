package dev.sm.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.test.context.TestPropertySource;

/**
 * Gives each test of a class its own {@link SimulatedCluster}, which calls your
 * {@link dev.sm.handler.ShardHandler} beans in one thread and in virtual time. Methods
 * take the cluster, and its {@link VirtualClock}, as parameters. A job or handler that
 * throws fails the test, unless it calls {@link SimulatedCluster#allowFailures()}.
 * <p>
 * Each simulated instance, called a <em>participant</em>, gets beans of its own, in an
 * application context of its own. Beans that all of them share, such as a fake of a
 * database, are those of the test's application context, if it has one (by
 * {@code @SpringJUnitConfig}, say). That context owns no shards, so it calls no handler
 * and runs no job.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SmTestExtension.class)
@TestPropertySource(properties = "sm.participant.enabled=false")
public @interface SmTest {

	/**
	 * The handler's class and the configuration or components that it needs.
	 * @return what each participant's application context is made of
	 */
	Class<?>[] value();

	/**
	 * Properties for these beans. They override those of the test's application context
	 * and of {@code application.properties}.
	 * @return each as {@code key=value}
	 */
	String[] properties() default {};

	/**
	 * The application's service. By default {@code sm.service} or
	 * {@code spring.application.name}, else that of a sole handler with fixed shards,
	 * else {@code test}. Handlers may name other services.
	 * @return the name of the service; also that of handlers that name none
	 */
	String service() default "";

	/**
	 * How many fixed shards each service without {@code @ShardIds} has, {@code "0"} and
	 * up.
	 * @return their number
	 */
	int shards() default 8;

	/**
	 * How many participants run and own their shards when a test begins. Their ids are
	 * {@code p1}, {@code p2} and so on.
	 * @return their number
	 */
	int participants() default 0;

	/**
	 * The time until a crash is noticed, as {@code sm.coordination.session-ttl}.
	 * @return a duration as in configuration
	 */
	String sessionTtl() default "10s";

	/**
	 * How long a lost participant may take to come back before its shards go elsewhere.
	 * @return a duration as in configuration
	 */
	String recoveryGrace() default "0s";

	/**
	 * How long a call of the handler may take.
	 * @return a duration as in configuration
	 */
	String handlerTimeout() default "20s";

	/**
	 * The seed of all random choices. The same seed gives the same run.
	 * @return the seed
	 */
	long seed() default 1;

}

package dev.sm.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Import;

/**
 * Lets a Spring test check what a listener has done, without waiting for it. A method
 * that sends a message, or publishes an event for an
 * {@link dev.sm.message.InboxListener}, returns when the listeners have run, or after ten
 * seconds. In a transaction, that is the outermost transactional method. A listener that
 * throws is logged and retried, and does not fail the sender. Timers keep the real time.
 * <p>
 * The transaction of a {@code @Transactional} test never commits, so its messages are
 * delivered inside it, on the test's thread, and are rolled back with it. A listener then
 * joins that transaction, with its isolation and tenant, and its writes stay visible even
 * if it fails. A listener with {@code REQUIRES_NEW} does not see the test's rows, and
 * commits its own changes.
 * <p>
 * No other application context sees these messages and timers, and what is left of them
 * is deleted after each test. So tests of one context must not run in parallel. In a
 * slice, such as {@code @DataJpaTest}, this annotation also starts sm. A slice without a
 * database needs H2.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ImportAutoConfiguration
@Import(TestInboxesConfiguration.class)
public @interface AutoConfigureInboxes {

}

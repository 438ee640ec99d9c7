package dev.sm.message;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.context.event.EventListener;

/**
 * Marks a method that gets application events through an {@link Inbox}. A published event
 * is stored with the publisher's transaction, and reaches the method after the commit, on
 * the instance that owns its key. If the method throws, it gets the event again, as
 * {@link Inboxes} describes. Each inbox that listens for an event gets its own copy.
 *
 * <pre>
 * &#64;Service
 * class Stock {
 *
 *     &#64;InboxListener(name = "stock", key = "#event.productCode")
 *     &#64;Transactional
 *     void on(OrderCreated event) {
 *         // runs on the instance that owns this product
 *     }
 *
 * }
 * </pre>
 *
 * <p>
 * The method must belong to a singleton bean, and return {@code void}. Its first
 * parameter is the event, whose class must have no type parameters. An optional second
 * parameter is the event's {@link Delivery}. The method runs concurrently for different
 * keys, and the bean's advice runs in its usual order. It receives a copy of the event.
 * Reactive transactions are not supported.
 * <p>
 * The method also gets the subtypes of its event class. That class must then have
 * {@code @JsonTypeInfo}, and be sealed or list them in {@code @JsonSubTypes}. All tries
 * of {@code @Retryable} count as one {@link Delivery#attempt()}.
 * <p>
 * The application fails to start in these cases:
 * <ul>
 * <li>The method has another signature, or its key is not a valid expression.
 * <li>The method also has {@code @Async}, or a second listener annotation.
 * <li>Jackson cannot read the event's class.
 * <li>The event's class contains a JPA entity. Publish the entity's id instead. This
 * check knows only the listed subtypes, and does not look behind a custom deserializer.
 * </ul>
 * <p>
 * The publisher gets an {@link IllegalArgumentException} if the key is {@code null}, or
 * if the event cannot be read back from JSON as an object of the same class. In a context
 * without sm, such as a test slice, the method is called immediately on the publisher's
 * thread. Outside tests, Spring then rejects a method that has a {@link Delivery}
 * parameter.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@EventListener
public @interface InboxListener {

	/**
	 * The name of the inbox, by which stored events find this method. Keep it when you
	 * rename the method or its class.
	 * <p>
	 * Methods with the same name share the inbox, and so one order for each key. They
	 * must agree on {@link #transactional()}, and take different events. An event finds
	 * its method by the simple name of the parameter's class, or by its
	 * {@code @JsonTypeName}.
	 * @return 1 to 100 letters, digits, dots, hyphens and underscores; may have
	 * placeholders
	 */
	String name();

	/**
	 * The key of an event. Events with equal keys are handled one at a time and in order,
	 * and the method may use the state of that key. Without a key, events have no order.
	 * @return SpEL as in {@code @Cacheable}, which has the event under its parameter's
	 * name and as {@code #p0}. The key is the {@code toString()} of the result
	 */
	String key() default "";

	/**
	 * Whether the method's own transaction also deletes its event, so that what it writes
	 * to the database counts once. The method or its class must then have a
	 * {@code @Transactional} that begins a writing transaction in the primary database,
	 * or the application fails to start. Each exception rolls that transaction back,
	 * whatever its rules say. If advice around it swallows the exception, the event is
	 * done.
	 * @return {@code false} for mail and remote calls, as with
	 * {@link Inboxes#atLeastOnce}
	 */
	boolean transactional() default true;

}

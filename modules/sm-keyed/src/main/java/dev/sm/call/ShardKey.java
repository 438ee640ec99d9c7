package dev.sm.call;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the parameter that holds a method's key, such as the id of a user. sm divides all
 * keys among a fixed number of shards, and gives each shard to one instance, its owner. A
 * <em>keyed method</em> runs at the owner of its key, whichever instance calls it. The
 * method must belong to a singleton bean, and be called through Spring's proxy, as with
 * {@code @Transactional}.
 *
 * <pre>
 * &#64;Service
 * class Carts {
 *
 *     Cart add(&#64;ShardKey String user, String item) {
 *         // runs on the instance that owns this user
 *     }
 *
 * }
 * </pre>
 *
 * The parameter is a {@code String}, a whole number, a {@code UUID} or an enum, and the
 * key is {@code String.valueOf} of its argument. A parameter of type
 * {@link dev.sm.shard.Shard} is filled in at the owner; callers pass {@code null}. All
 * other arguments and the result travel as JSON. The result may also be a
 * {@code CompletableFuture}, a {@code Mono} or a {@code Flux} of such values, and then
 * the caller does not wait.
 * <p>
 * A call works in the same way if its caller is the owner: the method runs on a thread of
 * sm, with copies of its arguments. The trace and the locale arrive, and so do the name
 * and authorities of Spring Security's user, and the value of each bean that is a
 * Micrometer {@code ThreadLocalAccessor}. Other thread-local values do not. A call cannot
 * join a transaction, and throws {@link IllegalStateException} inside one. There is one
 * exception. A keyed method, a job, a handler or the listener of an inbox already runs
 * for a shard, and its calls for that same shard are ordinary Java calls. Inside the
 * change of a keyed state, every call throws that exception. Calls for one key may run at
 * the same time.
 * <p>
 * A call waits while its shard moves. It ends with the method's own result or exception,
 * or with {@link OwnerUnavailableException}, {@link OutcomeUnknownException} or
 * {@link UnknownShardException}. If that result or exception cannot be copied, it ends
 * with an {@link IllegalStateException}, and is not repeated. A method that runs for
 * longer than {@code sm.calls.timeout} is interrupted. The owner uses its own value of
 * that property.
 * <p>
 * The method's thread is virtual if {@code spring.threads.virtual.enabled} is set. After
 * the method, sm clears the values that it has passed, the security context and the MDC.
 * A field of an exception is copied if it holds a plain value, or a value of the field's
 * declared type. Any other object becomes a placeholder with the same text and JSON, or
 * {@code null}.
 * <p>
 * Releases that run side by side must agree on the names of the bean, the method and its
 * parameters, and on the JSON of the values. An exception class may gain or lose members
 * and superclasses, whatever its {@code serialVersionUID}. A field that the owner's
 * release lacks arrives as {@code null} or 0. A {@code ThreadLocalAccessor} is identified
 * by its key if that is a {@code String}, and otherwise by its bean name.
 */
@Target(ElementType.PARAMETER)
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface ShardKey {

	/**
	 * The service, that is the named set of shards, that the keys belong to. The default
	 * is the application's own, which the property {@code sm.service} names.
	 * @return the name of the service, which may have placeholders
	 */
	String service() default "";

	/**
	 * Whether the argument is the id of a shard, instead of a key that sm maps to one of
	 * the fixed shards. If {@code @ShardIds} names the shards of the service, it always
	 * is.
	 * @return whether it is an id
	 */
	boolean shardId() default false;

	/**
	 * Whether it does no harm to run the method twice. If so, sm repeats a call whose
	 * answer was lost, as in a crash of the owner, until it is lost at a second owner
	 * too. Otherwise a call runs once at most.
	 * @return whether a call may be repeated
	 */
	boolean idempotent() default false;

}

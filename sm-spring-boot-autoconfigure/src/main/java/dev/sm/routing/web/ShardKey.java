package dev.sm.routing.web;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Annotation for the routing key of a request, whose owner serves the request. A request
 * that reaches another instance is forwarded to the owner; while its shard moves from one
 * owner to the next, it waits.
 * <p>
 * On a parameter of a controller method that is a path variable, a query parameter, a
 * header or a cookie, the key is {@code String.valueOf} of the argument, after Spring has
 * converted it. On a method, {@link #value()} specifies where the key is. The method may
 * also have a parameter of type {@link dev.sm.shard.Shard}, for the shard of its key. The
 * application needs no shard handler. Anywhere else, the annotation fails the start.
 */
@Target({ ElementType.METHOD, ElementType.PARAMETER })
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface ShardKey {

	/**
	 * The location of the key: {@code path:NAME}, {@code header:NAME}, {@code
	 * param:NAME}, {@code cookie:NAME}, {@code path}, {@code path:NUMBER}, or
	 * <code>#{...}</code>, a SpEL expression that may refer to beans and call
	 * {@code method()}, {@code path()}, {@code header(name)}, {@code param(name)},
	 * {@code cookie(name)} and {@code variable(name)}. Omit it on a parameter.
	 * @return the location of the key
	 */
	String value() default "";

	/**
	 * The service that the shards belong to; {@code sm.service} by default.
	 * @return the name of the service, which may have placeholders
	 */
	String service() default "";

	/**
	 * Whether the value is the id of a shard, instead of a key that is mapped to a fixed
	 * shard. In a service without fixed shards, it always is.
	 * @return whether it is an id
	 */
	boolean shardId() default false;

	/**
	 * Whether standbys may serve requests that permit it, if their method is safe, such
	 * as GET.
	 * @return whether they may
	 */
	boolean standbys() default false;

	/**
	 * The header that contains the idempotency key, by which the method recognizes a
	 * request that it has already served. If it is set, a request whose response was lost
	 * is sent once more, unless its body was streamed. A request without the header gets
	 * a generated key. Otherwise, this only happens for safe methods, such as GET. The
	 * next owner must recognize the key too.
	 * @return the name of the header, or an empty string
	 */
	String idempotencyKey() default "";

}

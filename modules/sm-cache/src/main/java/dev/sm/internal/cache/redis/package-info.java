/**
 * Spring Data Redis on a pool. Spring's own connection builds the commands and converts
 * the replies; this package only decides where the commands go. Begin with {@code
 * CommandQueue}, which has {@code CommandPlanner} split each command, and {@code Sender}
 * send the parts. {@code CommandTable} lists what is supported.
 */
@NullMarked
package dev.sm.internal.cache.redis;

import org.jspecify.annotations.NullMarked;

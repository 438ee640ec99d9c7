/**
 * Sessions and watches for stores that have neither, such as a database or Redis.
 */
@NullMarked
package dev.sm.internal.coordination.polling;

import org.jspecify.annotations.NullMarked;

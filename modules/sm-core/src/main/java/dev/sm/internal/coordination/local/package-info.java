/**
 * A coordination store inside one JVM, shared by all application contexts in it.
 */
@NullMarked
package dev.sm.internal.coordination.local;

import org.jspecify.annotations.NullMarked;

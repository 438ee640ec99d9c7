/**
 * The port on which instances call and watch each other: HTTP/1.1 over mutual TLS, with
 * keys that the instances publish in the coordination store.
 * <p>
 * The reasons for the design are in {@code design/decisions/0021-lifelines.md}.
 */
@NullMarked
package dev.sm.internal.peer;

import org.jspecify.annotations.NullMarked;

/**
 * The transport of calls between instances: HTTP/1.1 over mutual TLS, with keys that the
 * instances publish in the coordination store.
 */
@NullMarked
package dev.sm.internal.peer;

import org.jspecify.annotations.NullMarked;

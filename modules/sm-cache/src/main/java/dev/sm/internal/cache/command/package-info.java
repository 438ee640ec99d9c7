/**
 * Turns the application's operations into requests: it validates arguments, encodes keys
 * and values, groups keys by node, and decodes the responses. Nothing here sends a
 * command. Begin with {@link dev.sm.internal.cache.command.RequestFactory}.
 */
@NullMarked
package dev.sm.internal.cache.command;

import org.jspecify.annotations.NullMarked;

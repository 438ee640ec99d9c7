/**
 * Responses of the controllers of sm.
 */
@NullMarked
package dev.sm.internal.services.http;

import org.jspecify.annotations.NullMarked;

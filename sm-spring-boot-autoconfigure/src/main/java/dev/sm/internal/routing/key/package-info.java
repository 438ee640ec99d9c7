/**
 * Extraction of keys from requests.
 */
@NullMarked
package dev.sm.internal.routing.key;

import org.jspecify.annotations.NullMarked;

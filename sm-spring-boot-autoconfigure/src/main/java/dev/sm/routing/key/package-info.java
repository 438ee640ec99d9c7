/**
 * Extraction of keys from requests.
 */
@NullMarked
package dev.sm.routing.key;

import org.jspecify.annotations.NullMarked;

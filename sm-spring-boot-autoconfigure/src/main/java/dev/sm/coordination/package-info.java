/**
 * What a new coordination store implements: sessions, keys with revisions, and watches.
 */
@NullMarked
package dev.sm.coordination;

import org.jspecify.annotations.NullMarked;

/**
 * What the kinds of node share.
 */
@NullMarked
package dev.sm.internal.storage;

import org.jspecify.annotations.NullMarked;

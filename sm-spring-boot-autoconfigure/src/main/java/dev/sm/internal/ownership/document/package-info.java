/**
 * Format of the stored data: keys and documents.
 */
@NullMarked
package dev.sm.internal.ownership.document;

import org.jspecify.annotations.NullMarked;

/**
 * Format of the stored data: keys and documents.
 */
@NullMarked
package dev.sm.manager.document;

import org.jspecify.annotations.NullMarked;

/**
 * Properties below {@code sm}: their records, and checks of their names and values.
 */
@NullMarked
package dev.sm.autoconfigure.properties;

import org.jspecify.annotations.NullMarked;

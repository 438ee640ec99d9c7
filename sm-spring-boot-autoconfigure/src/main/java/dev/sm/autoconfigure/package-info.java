/**
 * Auto-configurations and their conditions.
 */
@NullMarked
package dev.sm.autoconfigure;

import org.jspecify.annotations.NullMarked;

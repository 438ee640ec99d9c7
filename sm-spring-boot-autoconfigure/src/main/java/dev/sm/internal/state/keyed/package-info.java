/**
 * State for each key, in memory or in the application's database.
 */
@NullMarked
package dev.sm.internal.state.keyed;

import org.jspecify.annotations.NullMarked;

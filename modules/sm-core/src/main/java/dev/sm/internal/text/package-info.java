/** Checks of the texts that applications pass to sm. */
@NullMarked
package dev.sm.internal.text;

import org.jspecify.annotations.NullMarked;

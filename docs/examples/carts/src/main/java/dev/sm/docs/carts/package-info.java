/**
 * An ordinary web application with several instances.
 */
@NullMarked
package dev.sm.docs.carts;

import org.jspecify.annotations.NullMarked;

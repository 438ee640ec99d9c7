/**
 * What sm's chaos tests observe. Your application needs none of it.
 */
@NullMarked
package dev.sm.sample.chaos;

import org.jspecify.annotations.NullMarked;

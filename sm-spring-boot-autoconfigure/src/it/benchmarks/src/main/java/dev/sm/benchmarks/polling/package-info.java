/**
 * One job for each row, with sm and with other schedulers.
 */
@NullMarked
package dev.sm.benchmarks.polling;

import org.jspecify.annotations.NullMarked;

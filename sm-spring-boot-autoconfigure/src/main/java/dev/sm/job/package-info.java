/**
 * Jobs at run time: what a run knows about itself, and how to start, pause and inspect
 * jobs.
 */
@NullMarked
package dev.sm.job;

import org.jspecify.annotations.NullMarked;

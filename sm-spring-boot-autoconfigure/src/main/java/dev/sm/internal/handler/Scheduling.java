package dev.sm.internal.handler;

import java.time.Duration;

import dev.sm.internal.ownership.RunLog;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.scheduling.TaskScheduler;

/**
 * Environment of a handler's scheduled methods.
 *
 * @param scheduler runs them; should use a thread for each run
 * @param observations receives an observation of each run
 * @param stopTimeout how long a drop waits for a run in progress before it interrupts it
 */
public record Scheduling(TaskScheduler scheduler, ObservationRegistry observations, RunLog runs, Duration stopTimeout) {

}

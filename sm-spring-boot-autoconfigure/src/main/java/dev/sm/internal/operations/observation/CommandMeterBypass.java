package dev.sm.internal.operations.observation;

import io.micrometer.core.instrument.observation.MeterObservationHandler;
import io.micrometer.observation.Observation;

import org.springframework.core.Ordered;

/**
 * Meter handler that takes the observations of commands and does nothing, because
 * commands have a timer of their own. Spring Boot calls only the first meter handler that
 * supports an observation. Its default one would build two meters for every command, only
 * for a filter to deny them. Other handlers, such as a tracer's, are not affected.
 */
public final class CommandMeterBypass implements MeterObservationHandler<Observation.Context>, Ordered {

	@Override
	public boolean supportsContext(Observation.Context context) {
		return CommandObservations.NAME.equals(context.getName());
	}

	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

}

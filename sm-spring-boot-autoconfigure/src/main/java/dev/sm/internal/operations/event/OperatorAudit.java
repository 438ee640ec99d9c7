package dev.sm.internal.operations.event;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

import dev.sm.event.OperatorAction;
import dev.sm.event.OperatorLog;

import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;

/**
 * Operator log that also publishes the actuator's audit events, of type {@value #TYPE}.
 * Thread-safe.
 */
public final class OperatorAudit implements OperatorLog {

	/** The type of the audit events. */
	public static final String TYPE = "SM_OPERATION";

	private final OperatorLog delegate;

	private final ApplicationEventPublisher publisher;

	public OperatorAudit(OperatorLog delegate, ApplicationEventPublisher publisher) {
		this.delegate = delegate;
		this.publisher = publisher;
	}

	@Override
	public void record(OperatorAction action) {
		this.delegate.record(action);
		Map<String, Object> data = new LinkedHashMap<>(action.details());
		data.put("where", action.where().name().toLowerCase(Locale.ROOT));
		data.put("action", action.action());
		data.put("outcome", action.outcome().name());
		if (!action.reason().isEmpty()) {
			data.put("reason", action.reason());
		}
		this.publisher.publishEvent(new AuditApplicationEvent(new AuditEvent(action.who(), TYPE, data)));
	}

}

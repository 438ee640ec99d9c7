package dev.sm.docs;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.stereotype.Component;

@Component
record Payments(ApplicationEventPublisher events) {

	void pay(String orderId) {
		this.events.publishEvent(new Confirmations.OrderPaid(orderId));
	}

}

package dev.sm.docs;

import dev.sm.message.InboxListener;

import org.springframework.stereotype.Service;

// tag::listener[]
@Service
class Confirmations {

	@InboxListener(name = "confirmations", key = "#event.orderId", transactional = false)
	void on(OrderPaid event) {
		System.out.println("Confirming order " + event.orderId());
	}

	record OrderPaid(String orderId) {
	}

}
// end::listener[]

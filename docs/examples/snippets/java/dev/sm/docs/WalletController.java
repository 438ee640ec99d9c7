package dev.sm.docs;

import java.util.UUID;

import dev.sm.docs.Wallets.Booking;

import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

// tag::controller[]
@RestController
class WalletController {

	private final Wallets wallets;

	WalletController(Wallets wallets) {
		this.wallets = wallets;
	}

	@PostMapping("/wallets/{wallet}/bookings")
	Booking book(@PathVariable String wallet, @RequestParam long cents,
			@RequestHeader("Idempotency-Key") UUID requestId) {
		return this.wallets.book(wallet, requestId.toString(), cents);
	}

}
// end::controller[]

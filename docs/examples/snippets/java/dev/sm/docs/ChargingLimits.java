package dev.sm.docs;

import java.time.Duration;
import java.util.concurrent.CompletionException;

import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.message.RetryLaterException;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Async;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class ChargingLimits {

	private final JdbcClient database;

	private final Chargers chargers;

	private final Inbox<String> changes;

	ChargingLimits(JdbcClient database, Inboxes inboxes, Chargers chargers) {
		this.database = database;
		this.chargers = chargers;
		this.changes = inboxes.atLeastOnce("limits", String.class, (change) -> deliver(change.key()));
	}

	private void deliver(String charger) {
		int sent = limitOf(charger);
		try {
			this.chargers.ask(charger, "limit to " + sent + " A").join();
		}
		catch (CompletionException ex) { // not connected, or the outcome is unknown
			throw new RetryLaterException(Duration.ofMinutes(1));
		}
		finally {
			if (sent != limitOf(charger)) { // a late command must not stand
				this.changes.send(charger, "changed");
			}
		}
	}

	private int limitOf(String charger) {
		return this.database.sql("select amperes from charger where id = ?").param(charger).query(int.class).single();
	}

	@Transactional
	void set(String charger, int amperes) {
		this.database.sql("update charger set amperes = ? where id = ?").params(amperes, charger).update();
		this.changes.send(charger, "changed");
	}

	@Async // needs the database, for which the socket's thread must not wait
	void onConnected(String charger) {
		this.changes.retryNow(charger);
	}

}

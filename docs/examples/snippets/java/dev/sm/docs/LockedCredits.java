package dev.sm.docs;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class LockedCredits {

	private final JdbcClient jdbc;

	LockedCredits(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	// tag::before[]
	@Transactional
	boolean charge(long account, long amount) {
		long credits = this.jdbc.sql("select credits from account where id = ? for update")
			.param(account)
			.query(Long.class)
			.single();
		if (credits < amount) {
			return false;
		}
		this.jdbc.sql("update account set credits = ? where id = ?").params(credits - amount, account).update();
		return true;
	}
	// end::before[]

}

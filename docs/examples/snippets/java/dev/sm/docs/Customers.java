package dev.sm.docs;

import dev.sm.call.ShardKey;
import dev.sm.state.KeyedStates;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// tag::erase[]
@Service
class Customers {

	private final KeyedStates states;

	private final JdbcTemplate jdbc;

	Customers(KeyedStates states, JdbcTemplate jdbc) {
		this.states = states;
		this.jdbc = jdbc;
	}

	@Transactional
	void erase(@ShardKey(idempotent = true) long account) {
		this.states.erase(String.valueOf(account)); // before your own rows
		this.jdbc.update("delete from charge where account = ?", account);
		this.jdbc.update("delete from account where id = ?", account);
	}

}
// end::erase[]

package dev.sm.docs;

import dev.sm.call.ShardKey;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedStates;

import org.springframework.stereotype.Service;

// tag::after[]
@Service
class Credits {

	private final KeyedRows<Balance> balances;

	Credits(KeyedStates states) {
		this.balances = states.rows("account", "id", Balance.class);
	}

	boolean charge(@ShardKey long account, long amount) { // no @Transactional
		return this.balances.invoke(String.valueOf(account), (row) -> {
			long credits = row.getValue().credits();
			if (credits < amount) {
				return false;
			}
			row.setValue(new Balance(credits - amount));
			return true;
		});
	}

	record Balance(long credits) {
	}

}
// end::after[]

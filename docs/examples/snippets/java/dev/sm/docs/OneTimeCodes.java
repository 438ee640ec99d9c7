package dev.sm.docs;

import java.time.Duration;
import java.util.UUID;

import dev.sm.call.ShardKey;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.stereotype.Service;

// tag::codes[]
@Service
class OneTimeCodes {

	private final KeyedState<String> codes;

	OneTimeCodes(KeyedStates states) {
		this.codes = states.durable("codes", String.class, Duration.ofMinutes(10));
	}

	String issue(@ShardKey String user) {
		String code = UUID.randomUUID().toString();
		this.codes.update(user, (previous) -> code);
		return code;
	}

	boolean redeem(@ShardKey String user, String code) {
		return this.codes.invoke(user, (entry) -> {
			boolean valid = code.equals(entry.getValue());
			entry.setValue(null); // a wrong guess uses the code up too
			return valid;
		});
	}

}
// end::codes[]

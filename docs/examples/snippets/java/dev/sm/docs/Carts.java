package dev.sm.docs;

import java.util.List;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;

import org.springframework.stereotype.Service;

// tag::keyed[]
@Service
class Carts {

	private final KeyedState<Cart> carts;

	Carts(KeyedStates states) {
		this.carts = states.writeBehind("carts", Cart.class); // or durable
	}

	@Nullable Cart add(@ShardKey String user, String item) { // runs at the owner of this user
		return this.carts.update(user, (cart) -> Cart.with(cart, item));
	}

	@Nullable Cart show(@ShardKey(idempotent = true) String user) {
		return this.carts.get(user);
	}

	record Cart(List<String> items) {

		static Cart with(@Nullable Cart cart, String item) {
			Stream<String> items = (cart != null) ? cart.items().stream() : Stream.empty();
			return new Cart(Stream.concat(items, Stream.of(item)).toList());
		}

	}

}
// end::keyed[]

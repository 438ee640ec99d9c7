package dev.sm.internal.ownership;

import org.jspecify.annotations.Nullable;

/** An ownership that is valid until a test ends it. */
class LosableShard extends ManagedShard {

	private boolean valid = true;

	LosableShard(String id) {
		super("orders", id, 1);
	}

	void lose() {
		this.valid = false;
	}

	@Override
	public boolean isValid() {
		return this.valid;
	}

	@Override
	public @Nullable String task() {
		return null;
	}

}

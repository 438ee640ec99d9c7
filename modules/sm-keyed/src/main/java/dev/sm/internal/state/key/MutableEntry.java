package dev.sm.internal.state.key;

import java.util.AbstractMap;

import org.jspecify.annotations.Nullable;

/**
 * The entry that {@code invoke} passes to the application's function. It remembers
 * whether {@code setValue} was called, because otherwise nothing is written.
 */
@SuppressWarnings("serial")
public final class MutableEntry<V extends @Nullable Object> extends AbstractMap.SimpleEntry<String, V> {

	private boolean modified;

	@SuppressWarnings("NullAway") // the value is null only if V allows that
	public MutableEntry(String key, @Nullable V value) {
		super(key, value);
	}

	@Override
	public V setValue(V value) {
		this.modified = true;
		return super.setValue(value);
	}

	public boolean isModified() {
		return this.modified;
	}

}

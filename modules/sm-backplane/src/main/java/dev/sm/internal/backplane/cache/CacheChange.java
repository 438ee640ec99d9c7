package dev.sm.internal.backplane.cache;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * An eviction or a put that the application has made on this instance.
 *
 * @param key {@code null} for all
 * @param value what this instance stores in its place, if anything
 * @param startVersion the {@linkplain LocalCache eviction version} from before that value
 * was computed
 * @param eviction what the other instances get
 */
record CacheChange(LocalCache cache, @Nullable Object key, @Nullable Object value, long startVersion,
		Eviction eviction) {

	/** Changes this instance's cache as Caffeine alone would, ahead of {@link #apply}. */
	void preview() {
		this.cache.remove(this.key);
		if (this.key != null && this.value != null) {
			this.cache.store(this.key, this.value, this.startVersion, Duration.ZERO);
		}
	}

	void apply(boolean keepValue, long version) {
		if (keepValue && this.key != null && this.value != null) {
			this.cache.replace(this.key, this.value, this.startVersion, version);
		}
		else {
			this.cache.evict(this.key, version);
		}
	}

}

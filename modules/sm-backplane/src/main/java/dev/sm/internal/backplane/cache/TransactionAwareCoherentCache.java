package dev.sm.internal.backplane.cache;

import org.jspecify.annotations.Nullable;

import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * What the application gets from a transaction-aware manager. As with Spring's decorator,
 * this instance's cache changes only after the commit. But that decorator would hide each
 * change until then, so the other instances could not be told before. Thread-safe.
 */
final class TransactionAwareCoherentCache extends TransactionAwareCacheDecorator {

	private final CoherentCache target;

	TransactionAwareCoherentCache(CoherentCache target) {
		super(target);
		this.target = target;
	}

	@Override
	public void put(Object key, @Nullable Object value) {
		if (this.target.isLoading()) {
			if (TransactionSynchronizationManager.isSynchronizationActive()) {
				this.target.forgetMiss();
			}
			super.put(key, value);
		}
		else {
			this.target.submitDeferred(this.target.prepareReplacement(key, value));
		}
	}

	@Override
	public void evict(Object key) {
		this.target.submitDeferred(this.target.prepareRemoval(key));
	}

	@Override
	public void clear() {
		this.target.submitDeferred(this.target.prepareRemoval(null));
	}

}

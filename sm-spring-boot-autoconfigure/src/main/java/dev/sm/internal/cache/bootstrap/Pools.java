package dev.sm.internal.cache.bootstrap;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

import dev.sm.cache.PoolMigrations;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.PoolSettings;
import org.jspecify.annotations.Nullable;

/**
 * Container that creates and closes the pools of an application. Thread-safe.
 */
public final class Pools implements ShardedTemplates, AutoCloseable {

	private final Set<String> names;

	private final Supplier<PoolsBuilder> builder;

	private final List<Runnable> waiting = new ArrayList<>();

	private volatile @Nullable PoolRegistry made;

	private boolean closed;

	Pools(Collection<String> names, Supplier<PoolsBuilder> builder) {
		this.names = Collections.unmodifiableSet(new LinkedHashSet<>(names));
		this.builder = builder;
	}

	/** Returns a new builder. */
	public static PoolsBuilder builder() {
		return new PoolsBuilder();
	}

	/**
	 * Returns pools that are created on first use, so that they cost nothing before.
	 * Errors in their settings also show only then.
	 * @param builder supplies a builder with these pools; concurrent first uses may each
	 * call it
	 */
	public static Pools lazy(Collection<String> names, Supplier<PoolsBuilder> builder) {
		return new Pools(names, builder);
	}

	/** Returns the pools, and creates them first if necessary. */
	PoolRegistry made() {
		PoolRegistry pools = this.made;
		return (pools != null) ? pools : make(true);
	}

	PoolRegistry make(boolean lazy) {
		// before the lock: it may wait for a thread that creates a bean and uses these
		// pools
		PoolsBuilder settings = this.builder.get();
		List<Runnable> told;
		PoolRegistry pools;
		synchronized (this) {
			if (this.made != null) {
				return this.made;
			}
			if (this.closed) {
				throw new IllegalStateException("the pools are closed");
			}
			pools = new PoolBootstrap(settings).pools(lazy);
			this.made = pools;
			told = List.copyOf(this.waiting);
			this.waiting.clear();
		}
		told.forEach(Runnable::run);
		return pools;
	}

	/**
	 * Runs a task once the pools exist: at once if they do, otherwise on the thread that
	 * creates them, before it continues.
	 */
	public void whenInitialized(Runnable task) {
		synchronized (this) {
			if (this.made == null) {
				this.waiting.add(task);
				return;
			}
		}
		task.run();
	}

	/**
	 * Returns whether the pools have been created.
	 * @return {@code false} until a pool is first used
	 */
	public boolean inUse() {
		return this.made != null;
	}

	@Override
	public Set<String> names() {
		return this.names;
	}

	@Override
	public ShardedTemplate get(String pool) {
		if (!this.names.contains(pool)) {
			throw new IllegalArgumentException(
					"there is no pool '" + pool + "'; there are " + String.join(", ", new TreeSet<>(this.names)));
		}
		return made().template(pool);
	}

	/** Returns the migrations of these pools. */
	public PoolMigrations migrations() {
		PoolRegistry pools = this.made;
		return (pools != null) ? pools.migrations() : new LazyPoolMigrations(this);
	}

	/** Applies reloaded settings, see {@link PoolRefresh}. */
	public Map<String, PoolRefresh.Outcome> refresh(Collection<PoolSettings> settings) {
		return made().refresh(settings);
	}

	/**
	 * Returns the problems of a pool's nodes.
	 * @return the problems, for operators; empty if there are none
	 */
	public List<String> problems(String pool) {
		return made().problems(pool);
	}

	/** Closes all nodes. Operations in flight fail, as do all later ones. */
	@Override
	public synchronized void close() {
		this.closed = true;
		if (this.made != null) {
			this.made.close();
		}
	}

}

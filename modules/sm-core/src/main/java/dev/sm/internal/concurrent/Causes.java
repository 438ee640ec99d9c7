package dev.sm.internal.concurrent;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * Walks the causes of an exception. Use it instead of a loop or Spring's
 * {@code NestedExceptionUtils}, which never return if two exceptions cause each other.
 */
public final class Causes {

	private Causes() {
	}

	/**
	 * Returns an exception and its causes, each once, from the outermost to the
	 * innermost. The list is empty for {@code null}.
	 */
	public static List<Throwable> of(@Nullable Throwable failure) {
		List<Throwable> chain = new ArrayList<>();
		Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
		for (Throwable cause = failure; cause != null && seen.add(cause); cause = cause.getCause()) {
			chain.add(cause);
		}
		return chain;
	}

	/** Returns the innermost cause, or the exception itself if it has no cause. */
	public static Throwable root(Throwable failure) {
		List<Throwable> chain = of(failure);
		return chain.get(chain.size() - 1);
	}

	/** Returns the outermost exception of a type, or {@code null} if there is none. */
	public static <T extends Throwable> @Nullable T find(Throwable failure, Class<T> type) {
		return of(failure).stream().filter(type::isInstance).map(type::cast).findFirst().orElse(null);
	}

	/** Whether the exception or one of its causes has a type. */
	public static boolean contains(Throwable failure, Class<? extends Throwable> type) {
		return find(failure, type) != null;
	}

}

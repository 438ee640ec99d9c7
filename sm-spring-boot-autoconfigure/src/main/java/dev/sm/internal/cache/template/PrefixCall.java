package dev.sm.internal.cache.template;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.cache.PartialResultException;
import dev.sm.internal.cache.PrefixRule;
import dev.sm.internal.concurrent.Futures;

/**
 * Operation on keys of several pools, which is sent to all of them in parallel.
 *
 * @param <T> the type of the result, and of each pool's response
 * @param results extracts the result of each key from the response for these keys, as in
 * {@link PartialResultException}
 * @param merge merges all responses into the result
 */
record PrefixCall<T>(String verb, PrefixRoutes routes, List<String> keys, List<Part<T>> parts,
		BiFunction<List<String>, T, Map<String, ?>> results, Function<List<T>, T> merge) implements MultiCall<T> {

	@Override
	public Supplier<T> start() {
		List<Supplier<T>> started = this.parts.stream().map(Part::started).toList();
		return () -> settled(started);
	}

	@Override
	public CompletableFuture<T> async() {
		List<CompletableFuture<T>> pending = this.parts.stream().map(Part::pending).toList();
		CompletableFuture<T> result = new CompletableFuture<>();
		CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new)).whenComplete((all, failed) -> {
			try {
				result.complete(settled(pending.stream().<Supplier<T>>map((future) -> future::join).toList()));
			}
			catch (RuntimeException ex) {
				result.completeExceptionally(ex);
			}
		});
		return result;
	}

	private T settled(List<Supplier<T>> answers) {
		List<T> good = new ArrayList<>(answers.size());
		Map<String, Object> results = new LinkedHashMap<>();
		Map<String, Throwable> failures = new LinkedHashMap<>();
		for (int i = 0; i < answers.size(); i++) {
			Part<T> part = this.parts.get(i);
			try {
				T answer = answers.get(i).get();
				good.add(answer);
				results.putAll(this.results.apply(part.keys(), answer));
			}
			catch (RuntimeException ex) {
				failed(part, Futures.unwrap(ex), results, failures);
			}
		}
		if (!failures.isEmpty()) {
			throw new PartialResultException(what(failures), results, failures);
		}
		return this.merge.apply(good);
	}

	private static void failed(Part<?> part, Throwable failure, Map<String, Object> results,
			Map<String, Throwable> failures) {
		if (failure instanceof PartialResultException partial) {
			results.putAll(partial.getResults());
			failures.putAll(partial.getFailures());
		}
		else {
			part.keys().forEach((key) -> failures.put(key, failure));
		}
	}

	private String what(Map<String, Throwable> failures) {
		Set<String> rules = new TreeSet<>();
		failures.keySet().forEach((key) -> {
			Target route = this.routes.of(key);
			PrefixRule rule = route.rule();
			rules.add(((rule != null) ? rule.shown() : "no rule") + " (pool '" + route.pool().name() + "')");
		});
		return this.verb + " by prefix failed for " + failures.size() + " of " + this.keys.size() + " keys, under "
				+ String.join(", ", rules) + "; the first reason: " + failures.values().iterator().next().getMessage();
	}

	/**
	 * Part that is sent to one pool.
	 *
	 * @param <T> the type of the pool's response
	 */
	record Part<T>(List<String> keys, MultiCall<T> call) {

		/** Sends the part. If that fails, the supplier throws the exception. */
		private Supplier<T> started() {
			try {
				return this.call.start();
			}
			catch (RuntimeException ex) {
				return () -> {
					throw ex;
				};
			}
		}

		/** Sends the part without waiting. */
		private CompletableFuture<T> pending() {
			try {
				return this.call.async();
			}
			catch (RuntimeException ex) {
				return CompletableFuture.failedFuture(ex);
			}
		}

	}

}

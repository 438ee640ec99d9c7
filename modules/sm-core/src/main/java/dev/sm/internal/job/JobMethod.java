package dev.sm.internal.job;

import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.job.machine.Job;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import io.micrometer.observation.Observation;
import org.slf4j.LoggerFactory;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.Assert;

/**
 * A validated {@link ShardScheduled} method, with the bean to call it on. Thread-safe.
 */
public final class JobMethod {

	private static final Map<Class<?>, Function<JobRun, Object>> ARGUMENT_RESOLVERS = Map.of(JobRun.class, (run) -> run,
			Shard.class, JobRun::shard, String.class, (run) -> run.shard().id(), long.class,
			(run) -> Long.valueOf(run.shard().id()), Long.class, (run) -> Long.valueOf(run.shard().id()), UUID.class,
			(run) -> UUID.fromString(run.shard().id()));

	private static final int MAX_ID_LENGTH = 120;

	private final Object bean;

	private final Method method;

	private final List<Function<JobRun, Object>> arguments;

	private final String name;

	private final String service;

	private final Job job;

	private final Schedules schedules;

	/**
	 * Checks a method and its annotation.
	 * @param method the method as it can be called on the bean
	 * @param service the service whose shards it runs for
	 * @throws InvalidJobException if they cannot work
	 */
	JobMethod(Object bean, Method method, ShardScheduled annotation, String defaultName, String service,
			ConfigurableBeanFactory beans, ZoneId zone, boolean enabled) {
		if (List.of(Runnable.class, Callable.class, Supplier.class, Stream.class).contains(method.getReturnType())) {
			throw new InvalidJobException(method, "returns work that nobody runs; do it in the method");
		}
		List<Class<?>> types = List.of(method.getParameterTypes());
		long shardParameters = types.stream().filter((type) -> type != JobRun.class).count();
		if (!ARGUMENT_RESOLVERS.keySet().containsAll(types) || shardParameters > 1) {
			throw new InvalidJobException(method, "must take a Shard or its id (String, long or UUID) to run for "
					+ "each shard, or neither to run once among all instances; it may also take a JobRun");
		}
		this.bean = bean;
		this.method = method;
		this.service = service;
		this.arguments = types.stream().map((type) -> Objects.requireNonNull(ARGUMENT_RESOLVERS.get(type))).toList();
		try {
			this.schedules = new Schedules(annotation, beans, zone);
			String name = this.schedules.resolve(annotation.name());
			this.name = name.isEmpty() ? defaultName : name;
			this.job = job(annotation, id(this.name), shardParameters == 0, this.schedules, enabled);
		}
		catch (RuntimeException ex) {
			Throwable cause = Causes.root(ex);
			throw new InvalidJobException(method,
					"is invalid: " + Objects.requireNonNullElse(ex.getMessage(), cause.toString()), ex);
		}
	}

	private static Job job(ShardScheduled annotation, String id, boolean single, Schedules schedules, boolean enabled) {
		String text = schedules.resolve(annotation.concurrencyString());
		Assert.isTrue(text.matches("\\d{0,9}"), () -> "'concurrencyString' must be a number (was '" + text + "')");
		int concurrency = text.isEmpty() ? annotation.concurrency() : Integer.parseInt(text);
		Assert.isTrue(concurrency >= 1, () -> "'concurrency' must be 1 or more (was " + concurrency + ")");
		boolean numberGiven = !MergedAnnotation.from(annotation).hasDefaultValue("concurrency");
		if (numberGiven && !text.isEmpty()) {
			throw new IllegalArgumentException("it must not have both 'concurrency' and 'concurrencyString'");
		}
		boolean concurrencyGiven = numberGiven || !text.isEmpty();
		if (single && concurrencyGiven && concurrency > 1) {
			throw new IllegalArgumentException(
					"'concurrency' has no effect, because the runs of a single job never overlap; remove it, or take a Shard to run for each shard");
		}
		Assert.isTrue(annotation.retries() >= 0,
				() -> "'retries' must be 0 or more (was " + annotation.retries() + ")");
		Duration timeout = schedules.duration("timeout", annotation.timeout(), annotation.timeoutString());
		Assert.isTrue(!Duration.ZERO.equals(timeout), "'timeout' must be more than 0; leave it out for no limit");
		if (single && schedules.hasShardSchedule()) {
			throw new IllegalArgumentException("'shardSchedule' needs a parameter for the shard or its id");
		}
		// Only warn, because Spring's @Scheduled accepts this combination too.
		if (annotation.timeUnit() != TimeUnit.MILLISECONDS && !schedules.resolve(annotation.cron()).isEmpty()
				&& timeout == null && !schedules.hasShardSchedule()) {
			LoggerFactory.getLogger(ShardScheduled.class)
				.warn("'timeUnit' of job '{}' has no effect on 'cron'. Remove it.", id);
		}
		return new Job(id, single, annotation.missed(), concurrency, timeout, annotation.retries(), enabled);
	}

	/**
	 * Turns a job's name into a valid shard id. A name that is too long or has forbidden
	 * characters gets a hash appended, so that different names keep different ids.
	 */
	private static String id(String name) {
		String plain = name.replaceAll("[\\p{Cntrl}\\p{Cs}\\x{10000}-\\x{10FFFF}]", "_");
		if (plain.equals(name) && name.length() <= MAX_ID_LENGTH) {
			return name;
		}
		String chars = Arrays.toString(name.chars().toArray());
		return plain.substring(0, Math.min(plain.length(), MAX_ID_LENGTH)) + "-"
				+ UUID.nameUUIDFromBytes(chars.getBytes(StandardCharsets.UTF_8));
	}

	public String name() {
		return this.name;
	}

	/** Returns the job's name in the store. */
	public String id() {
		return this.job.id();
	}

	/** Whether the job may have one of the schedules with these fingerprints. */
	public boolean mayFollow(Set<Long> fingerprints) {
		return this.schedules.mayBeAmong(fingerprints);
	}

	/** Returns the name of the service for whose shards the job runs. */
	public String service() {
		return this.service;
	}

	/**
	 * Checks that the job can work with a fixed number of shards, whose ids are numbers
	 * and which have no task.
	 * @throws InvalidJobException if the method cannot take such ids
	 */
	public void checkFixedShards() {
		// Only warn, because the application may add further shards that do have tasks.
		if (this.schedules.readsTask()) {
			LoggerFactory.getLogger(ShardScheduled.class)
				.warn("'shardSchedule' of job '{}' has no effect on the fixed shards of service '{}', which have no task. Name the shards with @ShardIds.",
						this.name, this.service);
		}
		if (List.of(this.method.getParameterTypes()).contains(UUID.class)) {
			throw new InvalidJobException(this.method, "takes a UUID, but the shards of service '" + this.service
					+ "' are numbered; take a long, or name the shards with @ShardIds");
		}
	}

	Job job() {
		return this.job;
	}

	Schedules schedules() {
		return this.schedules;
	}

	Method method() {
		return this.method;
	}

	/** Calls the method, and waits for a future or publisher that it returns. */
	void call(JobRun run, Observation observation, CompletionStage<?> interrupted) throws Throwable {
		Object[] arguments = new Object[this.arguments.size()];
		Arrays.setAll(arguments, (index) -> this.arguments.get(index).apply(run));
		Object result = AopUtils.invokeJoinpointUsingReflection(this.bean, this.method, arguments);
		Results.await(result, observation, interrupted);
	}

	@Override
	public String toString() {
		return "job '" + this.name + "'";
	}

}

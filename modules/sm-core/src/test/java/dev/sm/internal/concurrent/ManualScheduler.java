package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.springframework.util.Assert;

/**
 * A scheduler whose time passes when a test says so. It takes tasks from any thread, and
 * runs them on the test's. Periodic tasks run only when the test asks for them.
 */
public final class ManualScheduler implements BackgroundScheduler {

	/** More tasks than this in one run are taken for a busy loop. */
	private static final int MAX_TASKS = 500;

	/** Sorted by due time, and then by arrival. */
	private final List<Task> tasks = new ArrayList<>();

	private final List<PeriodicTask> periodicTasks = new CopyOnWriteArrayList<>();

	private Runnable beforeExecute = () -> {
	};

	private long now;

	/** Lets time pass while nothing runs. */
	public synchronized void pauseFor(Duration duration) {
		this.now += duration.toNanos();
	}

	/** Lets time pass, and runs the tasks that come due. A task may call this too. */
	public void runFor(Duration duration) {
		long end = nanoTime() + duration.toNanos();
		int count = 0;
		for (Task task = advanceToNextTask(end); task != null; task = advanceToNextTask(end)) {
			Assert.state(++count <= MAX_TASKS, "The tasks are in a busy loop");
			task.action().run();
		}
	}

	private synchronized Task advanceToNextTask(long end) {
		boolean due = !this.tasks.isEmpty() && this.tasks.get(0).at() <= Math.max(end, this.now);
		this.now = Math.max(this.now, due ? this.tasks.get(0).at() : end);
		return due ? this.tasks.remove(0) : null;
	}

	public void runPeriodicTasks() {
		this.periodicTasks.forEach((task) -> task.action().run());
	}

	public void runTasksThatRepeatWithin(Duration time) {
		this.periodicTasks.stream()
			.filter((task) -> task.interval().compareTo(time) <= 0)
			.forEach((task) -> task.action().run());
	}

	/** Sets what happens while a task of {@link #execute} waits for its thread. */
	public void beforeExecute(Runnable action) {
		this.beforeExecute = action;
	}

	public synchronized List<Long> dueTimes() {
		return this.tasks.stream().map(Task::at).toList();
	}

	public synchronized boolean hasTasks() {
		return !this.tasks.isEmpty() || !this.periodicTasks.isEmpty();
	}

	public synchronized void cancelTasks() {
		this.tasks.clear();
		this.periodicTasks.clear();
	}

	@Override
	public synchronized long nanoTime() {
		return this.now;
	}

	@Override
	public void repeat(Duration interval, Runnable task) {
		this.periodicTasks.add(new PeriodicTask(interval, task));
	}

	@Override
	public synchronized void later(long nanos, Runnable task) {
		this.tasks.add(new Task(this.now + nanos, task));
		this.tasks.sort(Comparator.comparingLong(Task::at));
	}

	@Override
	public void execute(Runnable task) {
		later(0, () -> {
			this.beforeExecute.run();
			task.run();
		});
	}

	@Override
	public boolean isClockSettable() {
		return false;
	}

	private record Task(long at, Runnable action) {
	}

	private record PeriodicTask(Duration interval, Runnable action) {
	}

}

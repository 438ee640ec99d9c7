package dev.sm.hosts;

import java.lang.ref.Reference;
import java.util.concurrent.CancellationException;

import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** What a scenario can change while an instance runs. */
@RestController
class Knobs {

	/** The milliseconds that a run spends in its transaction. */
	volatile int work = 20;

	/** Whether a run also updates the row of its device, and so locks it. */
	volatile boolean update;

	/**
	 * Planted faults: reads that do not check the ownership, and jobs without the fence.
	 */
	volatile boolean planted;

	/** Which of the {@link BadRules} applies, if any. */
	volatile String rule = "";

	@PostMapping("/knobs")
	void set(@RequestParam(defaultValue = "20") int work, @RequestParam(defaultValue = "false") boolean update,
			@RequestParam(defaultValue = "false") boolean planted, @RequestParam(defaultValue = "") String rule) {
		this.work = work;
		this.update = update;
		this.planted = planted;
		this.rule = rule;
	}

	/** Fills the heap for half a second, so that other threads run out of memory too. */
	@PostMapping("/fill-heap")
	String fillHeap() {
		Object[] chain = null;
		hold(chain, 0); // the first call of a method may need memory
		for (int size = 1 << 18; size > 0; size >>= 9) {
			try {
				while (true) {
					Object[] link = new Object[size];
					link[0] = chain;
					chain = link;
				}
			}
			catch (OutOfMemoryError ex) {
				// smaller pieces may still fit
			}
		}
		hold(chain, 500);
		chain = null;
		return "survived";
	}

	private static void hold(Object memory, int millis) {
		sleep(millis);
		Reference.reachabilityFence(memory);
	}

	static void sleep(int millis) {
		try {
			Thread.sleep(millis);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CancellationException("interrupted");
		}
	}

}

package dev.sm.hosts;

import java.util.ArrayList;
import java.util.List;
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

	/**
	 * Fills the heap until an {@link OutOfMemoryError}, and frees it immediately. The
	 * pieces are large, because with tiny ones the collector stops the process for
	 * minutes.
	 */
	@PostMapping("/fill-heap")
	String fillHeap() {
		List<byte[]> pieces = new ArrayList<>();
		try {
			while (true) {
				pieces.add(new byte[4 << 20]);
			}
		}
		catch (OutOfMemoryError ex) {
			pieces.clear();
			return "survived";
		}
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

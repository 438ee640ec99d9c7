package dev.sm.internal.ownership.document;

import java.time.Instant;
import java.util.List;

import dev.sm.internal.ownership.RunLog;

/**
 * Document {@code runs/{shard}/{task}}: the time until which the scheduled runs of a
 * shard are done.
 *
 * @param epoch the epoch of the owner that has written it
 * @param entry the entry of the run log
 */
public record RunDocument(long epoch, RunLog.Entry entry) {

	public String encode() {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, this.epoch, this.entry.doneUntil(),
				this.entry.handedOver());
	}

	public static RunDocument decode(String text) {
		return DocumentCodec.read(text, (lines) -> {
			List<String> fields = lines.get(0);
			return new RunDocument(Long.parseLong(fields.get(1)),
					new RunLog.Entry(Instant.parse(fields.get(2)), Boolean.parseBoolean(fields.get(3))));
		});
	}

}

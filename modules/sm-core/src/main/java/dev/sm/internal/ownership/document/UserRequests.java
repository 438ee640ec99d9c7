package dev.sm.internal.ownership.document;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

import dev.sm.shard.ShardSpec;

/**
 * Encodes and decodes the documents that hold the requests of operators:
 * {@code specs/{shard}}, {@code moves/{shard}} and {@code drains/{participant}}.
 */
public final class UserRequests {

	private static final int FIRST_TAG_FIELD = 5;

	private UserRequests() {
	}

	public static String encodeSpec(ShardSpec spec) {
		List<Object> fields = new ArrayList<>(
				List.of(TabSeparatedFormat.VERSION, TabSeparatedFormat.optional(spec.task()), spec.weight(),
						TabSeparatedFormat.optional(spec.pin()), spec.group()));
		fields.addAll(spec.tags());
		return TabSeparatedFormat.line(fields.toArray());
	}

	public static ShardSpec readSpec(String shardId, String text) {
		return DocumentCodec.read(text, (lines) -> {
			List<String> fields = lines.get(0);
			return new ShardSpec(shardId, TabSeparatedFormat.readOptional(fields.get(1)),
					Double.parseDouble(fields.get(2)), TabSeparatedFormat.readOptional(fields.get(3)), fields.get(4),
					new TreeSet<>(fields.subList(FIRST_TAG_FIELD, fields.size())));
		});
	}

	public static String encodeMove(String participantId) {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, participantId);
	}

	public static String readMove(String text) {
		return DocumentCodec.read(text, (lines) -> lines.get(0).get(1));
	}

	public static String encodeDrain() {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, "drain");
	}

}

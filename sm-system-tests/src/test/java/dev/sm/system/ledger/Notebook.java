package dev.sm.system.ledger;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * A key whose value operators repair while it is updated. The value lists the ids of its
 * changes. A copied one is updated only by a live object, which writes its own copy back.
 */
enum Notebook {

	DURABLE, DURABLE_COPIED, WRITE_BEHIND, WRITE_BEHIND_COPIED;

	boolean isDurable() {
		return this == DURABLE || this == DURABLE_COPIED;
	}

	boolean isCopied() {
		return this == DURABLE_COPIED || this == WRITE_BEHIND_COPIED;
	}

	String state() {
		return isDurable() ? "notes" : "drafts";
	}

	record Notes(List<Integer> ids) {

		static Notes orEmpty(@Nullable Notes notes) {
			return (notes != null) ? notes : new Notes(List.of());
		}

		Notes with(int id) {
			return new Notes(Stream.concat(this.ids.stream(), Stream.of(id)).toList());
		}

	}

}

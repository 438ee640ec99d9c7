package dev.sm.internal.ownership.controller;

import java.util.TreeMap;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.view.ServiceState;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class AssignmentTransactionTests {

	@Test
	void takesNoMoreDocumentsThanTheirBytesAllow() {
		ServiceKeys keys = new ServiceKeys("/sm/orders");
		ServiceState state = new ServiceState(keys, Keys.MAX_VALUE_BYTES);
		for (int participant = 0; participant < 12; participant++) {
			TreeMap<String, Item> entries = new TreeMap<>();
			for (int shard = 0; shard < 4000; shard++) {
				entries.put("s" + (participant * 4000 + shard), new Item(Mark.OWN, 1L << 50));
			}
			String key = keys.assignment("p" + participant);
			state.apply(key, new Entry(key, new AssignmentDocument("i", entries).encode(), 7, null));
		}
		AssignmentTransaction change = new AssignmentTransaction(state, 1L << 50);
		int taken = 0;
		while (taken < 12 && change.orderDrop("s" + taken * 4000, "p" + taken)) {
			taken++;
		}
		Transaction transaction = change.build().build();
		assertThat(taken).isBetween(4, 11);
		assertThat(transaction.operations()).hasSize(taken);
	}

}

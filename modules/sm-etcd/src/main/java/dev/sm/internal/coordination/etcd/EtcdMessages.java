package dev.sm.internal.coordination.etcd;

import java.nio.charset.StandardCharsets;
import java.util.List;

import dev.sm.coordination.Compare;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Operation;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Txn;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.watch.WatchEvent.EventType;

/**
 * Converter between the types of the SPI and those of etcd.
 */
final class EtcdMessages {

	private EtcdMessages() {
	}

	static Txn fill(Txn message, Transaction transaction) {
		return message.If(transaction.compares().stream().map(EtcdMessages::compare).toArray(Cmp[]::new))
			.Then(transaction.operations().stream().map(EtcdMessages::operation).toArray(Op[]::new));
	}

	private static Cmp compare(Compare compare) {
		// the modification revision of an absent key is 0, as in the SPI
		return new Cmp(bytes(compare.key()), Cmp.Op.EQUAL, CmpTarget.modRevision(compare.revision()));
	}

	private static Op operation(Operation operation) {
		ByteSequence key = bytes(operation.key());
		if (operation instanceof Operation.Put put) {
			long lease = (put.sessionId() != null) ? leaseId(put.sessionId()) : 0;
			return Op.put(key, bytes(put.value()), PutOption.builder().withLeaseId(lease).build());
		}
		return Op.delete(key, DeleteOption.DEFAULT);
	}

	static Entry entry(KeyValue kv) {
		return new Entry(text(kv.getKey()), text(kv.getValue()), kv.getModRevision(),
				(kv.getLease() != 0) ? sessionId(kv.getLease()) : null);
	}

	static String sessionId(long leaseId) {
		return Long.toHexString(leaseId);
	}

	static long leaseId(String sessionId) {
		try {
			long id = Long.parseUnsignedLong(sessionId, 16);
			if (id != 0) {
				return id;
			}
		}
		catch (NumberFormatException ex) {
			// no lease can have it
		}
		throw new SessionLostException(sessionId);
	}

	static List<WatchEvent> events(String prefix, List<io.etcd.jetcd.watch.WatchEvent> changes) {
		return changes.stream().map(EtcdMessages::event).filter((event) -> Keys.covers(prefix, event.key())).toList();
	}

	private static WatchEvent event(io.etcd.jetcd.watch.WatchEvent change) {
		KeyValue changed = change.getKeyValue();
		return new WatchEvent(text(changed.getKey()), changed.getModRevision(),
				(change.getEventType() == EventType.PUT) ? entry(changed) : null);
	}

	/**
	 * Returns the end of the range that has a prefix and all keys below it, so that one
	 * watch and one read see them in order. '0' follows '/', so the range also has keys
	 * that continue the prefix with a character before '/', such as '-'. The caller
	 * filters them out.
	 * @return the first key after the range
	 */
	static ByteSequence end(String prefix) {
		return bytes(prefix + "0");
	}

	static ByteSequence bytes(String text) {
		return ByteSequence.from(text, StandardCharsets.UTF_8);
	}

	private static String text(ByteSequence bytes) {
		return bytes.toString(StandardCharsets.UTF_8);
	}

}

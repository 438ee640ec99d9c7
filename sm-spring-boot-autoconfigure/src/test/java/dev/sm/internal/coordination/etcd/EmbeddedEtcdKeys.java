package dev.sm.internal.coordination.etcd;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.stub.StreamObserver;

/**
 * The keys of an {@link EmbeddedEtcd}, with every change since its start. Thread-safe.
 */
final class EmbeddedEtcdKeys {

	private final List<Event> history = new ArrayList<>();

	private final List<Watcher> watchers = new ArrayList<>();

	private NavigableMap<ByteString, KeyValue> present = empty();

	private long revision = 1;

	private long lastWatch;

	private static NavigableMap<ByteString, KeyValue> empty() {
		return new TreeMap<>(ByteString.unsignedLexicographicalComparator());
	}

	synchronized RangeResponse range(RangeRequest request) {
		NavigableMap<ByteString, KeyValue> keys = (request.getRevision() > 0) ? at(request.getRevision())
				: this.present;
		List<KeyValue> found = keys.tailMap(request.getKey(), true)
			.values()
			.stream()
			.takeWhile((kv) -> covers(request.getKey(), request.getRangeEnd(), kv.getKey()))
			.toList();
		long limit = (request.getLimit() > 0) ? request.getLimit() : Long.MAX_VALUE;
		return RangeResponse.newBuilder()
			.setHeader(header(this.revision))
			.addAllKvs(found.stream().limit(limit).toList())
			.setMore(found.size() > limit)
			.setCount(found.size())
			.build();
	}

	private NavigableMap<ByteString, KeyValue> at(long past) {
		NavigableMap<ByteString, KeyValue> keys = empty();
		for (Event event : this.history) {
			if (event.getKv().getModRevision() > past) {
				break;
			}
			apply(keys, event);
		}
		return keys;
	}

	private static void apply(Map<ByteString, KeyValue> keys, Event event) {
		if (event.getType() == Event.EventType.PUT) {
			keys.put(event.getKv().getKey(), event.getKv());
		}
		else {
			keys.remove(event.getKv().getKey());
		}
	}

	/** Throws an {@link IllegalStateException} if a lease has ended. */
	synchronized TxnResponse commit(TxnRequest request, LongPredicate leases) {
		boolean holds = request.getCompareList().stream().allMatch(this::holds);
		List<RequestOp> operations = holds ? request.getSuccessList() : request.getFailureList();
		List<Event> events = new ArrayList<>();
		for (RequestOp operation : operations) {
			if (operation.hasRequestPut()) {
				PutRequest put = operation.getRequestPut();
				if (put.getLease() != 0 && !leases.test(put.getLease())) {
					throw new IllegalStateException("etcdserver: requested lease not found");
				}
				events.add(put(put));
			}
			else if (this.present.containsKey(operation.getRequestDeleteRange().getKey())) {
				events.add(deletion(operation.getRequestDeleteRange().getKey()));
			}
		}
		change(events);
		return TxnResponse.newBuilder().setHeader(header(this.revision)).setSucceeded(holds).build();
	}

	synchronized void removeLease(long lease) {
		change(this.present.values()
			.stream()
			.filter((kv) -> kv.getLease() == lease)
			.map((kv) -> deletion(kv.getKey()))
			.toList());
	}

	private boolean holds(Compare compare) {
		KeyValue kv = this.present.getOrDefault(compare.getKey(), KeyValue.getDefaultInstance());
		int order = switch (compare.getTarget()) {
			case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
			case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
			case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
			default -> throw new UnsupportedOperationException(compare.toString());
		};
		return switch (compare.getResult()) {
			case EQUAL -> order == 0;
			case NOT_EQUAL -> order != 0;
			case GREATER -> order > 0;
			case LESS -> order < 0;
			default -> throw new UnsupportedOperationException(compare.toString());
		};
	}

	private Event put(PutRequest put) {
		KeyValue before = this.present.getOrDefault(put.getKey(), KeyValue.getDefaultInstance());
		long next = this.revision + 1;
		return Event.newBuilder()
			.setType(Event.EventType.PUT)
			.setKv(KeyValue.newBuilder()
				.setKey(put.getKey())
				.setValue(put.getValue())
				.setLease(put.getLease())
				.setModRevision(next)
				.setVersion(before.getVersion() + 1)
				.setCreateRevision((before.getVersion() > 0) ? before.getCreateRevision() : next))
			.build();
	}

	private Event deletion(ByteString key) {
		return Event.newBuilder()
			.setType(Event.EventType.DELETE)
			.setKv(KeyValue.newBuilder().setKey(key).setModRevision(this.revision + 1))
			.build();
	}

	private void change(List<Event> events) {
		if (events.isEmpty()) {
			return;
		}
		this.revision++;
		events.forEach((event) -> apply(this.present, event));
		this.history.addAll(events);
		this.watchers.forEach((watcher) -> watcher.send(events, this.revision));
	}

	synchronized void watch(WatchRequest request, StreamObserver<WatchResponse> observer) {
		if (request.hasCreateRequest()) {
			create(request.getCreateRequest(), observer);
		}
		else if (request.hasCancelRequest()) {
			long id = request.getCancelRequest().getWatchId();
			this.watchers.removeIf((watcher) -> watcher.observer() == observer && watcher.id() == id);
			observer.onNext(WatchResponse.newBuilder()
				.setHeader(header(this.revision))
				.setWatchId(id)
				.setCanceled(true)
				.build());
		}
		else {
			observer.onNext(WatchResponse.newBuilder().setHeader(header(this.revision)).setWatchId(-1).build());
		}
	}

	private void create(WatchCreateRequest request, StreamObserver<WatchResponse> observer) {
		Watcher watcher = new Watcher(this.lastWatch++, request, observer);
		observer.onNext(WatchResponse.newBuilder()
			.setHeader(header(this.revision))
			.setWatchId(watcher.id())
			.setCreated(true)
			.build());
		long start = request.getStartRevision();
		if (start > 0 && start <= this.revision) {
			watcher.send(this.history.stream().filter((event) -> event.getKv().getModRevision() >= start).toList(),
					this.revision);
		}
		this.watchers.add(watcher);
	}

	synchronized void forget(StreamObserver<WatchResponse> observer) {
		this.watchers.removeIf((watcher) -> watcher.observer() == observer);
	}

	private static ResponseHeader header(long revision) {
		return ResponseHeader.newBuilder().setClusterId(1).setMemberId(1).setRevision(revision).build();
	}

	private static boolean covers(ByteString from, ByteString end, ByteString key) {
		var order = ByteString.unsignedLexicographicalComparator();
		return end.isEmpty() ? key.equals(from) : order.compare(key, from) >= 0 && order.compare(key, end) < 0;
	}

	/** One watch of one client. */
	private record Watcher(long id, WatchCreateRequest request, StreamObserver<WatchResponse> observer) {

		void send(List<Event> events, long revision) {
			List<Event> seen = events.stream()
				.filter((event) -> event.getKv().getModRevision() >= this.request.getStartRevision())
				.filter((event) -> covers(this.request.getKey(), this.request.getRangeEnd(), event.getKv().getKey()))
				.toList();
			if (!seen.isEmpty()) {
				this.observer.onNext(WatchResponse.newBuilder()
					.setHeader(header(revision))
					.setWatchId(this.id)
					.addAllEvents(seen)
					.build());
			}
		}

	}

}

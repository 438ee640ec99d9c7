package dev.sm.benchmarks.state;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;

/**
 * The records of an instance, which are in its memory only.
 */
class Records {

	private final Map<String, Map<Integer, byte[]>> shards = new ConcurrentHashMap<>();

	private final Map<String, Map<Integer, byte[]>> changes = new ConcurrentHashMap<>();

	void load(String shard, @Nullable InputStream state) throws IOException {
		this.shards.put(shard, (state != null) ? read(state) : new ConcurrentHashMap<>());
	}

	void add(String shard) {
		this.changes.put(shard, new ConcurrentHashMap<>());
	}

	void put(String shard, Map<Integer, byte[]> records) {
		Map<Integer, byte[]> all = of(shard);
		synchronized (all) {
			all.putAll(records);
			this.changes.getOrDefault(shard, all).putAll(records);
		}
	}

	Map<Integer, byte[]> snapshot(String shard) {
		Map<Integer, byte[]> all = of(shard);
		synchronized (all) {
			add(shard);
			return Map.copyOf(all);
		}
	}

	/** Removes a shard, and returns its changes since the latest snapshot. */
	Map<Integer, byte[]> drop(String shard) {
		this.shards.remove(shard);
		Map<Integer, byte[]> changed = this.changes.remove(shard);
		return (changed != null) ? changed : Map.of();
	}

	Map<Integer, byte[]> of(String shard) {
		Map<Integer, byte[]> records = this.shards.get(shard);
		if (records == null) {
			throw new ShardNotHeldException("records", shard, 0);
		}
		return records;
	}

	Set<String> shards() {
		return new TreeSet<>(this.changes.keySet());
	}

	static Map<Integer, byte[]> read(InputStream source) throws IOException {
		DataInputStream in = new DataInputStream(new BufferedInputStream(source));
		int count = in.readInt();
		Map<Integer, byte[]> records = new ConcurrentHashMap<>(count);
		for (int i = 0; i < count; i++) {
			int id = in.readInt();
			byte[] record = new byte[in.readInt()];
			in.readFully(record);
			records.put(id, record);
		}
		return records;
	}

	static void write(Map<Integer, byte[]> records, OutputStream target) throws IOException {
		DataOutputStream out = new DataOutputStream(new BufferedOutputStream(target));
		out.writeInt(records.size());
		for (Map.Entry<Integer, byte[]> record : records.entrySet()) {
			out.writeInt(record.getKey());
			out.writeInt(record.getValue().length);
			out.write(record.getValue());
		}
		out.flush();
	}

	/** Handler that moves all records at the drop. */
	@ShardHandler
	@ConditionalOnProperty(name = "records.handoff", havingValue = "whole")
	record Whole(Records records) {

		@OnShardAdd
		void add(String shard, @Nullable InputStream state) throws IOException {
			this.records.load(shard, state);
			this.records.add(shard);
		}

		@OnShardSnapshot
		void snapshot(String shard, OutputStream state) throws IOException {
			write(this.records.snapshot(shard), state);
		}

		@OnShardDrop
		void drop(String shard) {
			this.records.drop(shard);
		}

	}

	/** Handler that moves a snapshot first, and only the changes at the drop. */
	@ShardHandler
	@ConditionalOnProperty(name = "records.handoff", havingValue = "changes")
	record Changes(Records records) {

		@OnShardPrepare
		void prepare(String shard, @Nullable InputStream snapshot) throws IOException {
			this.records.load(shard, snapshot);
		}

		@OnShardAdd
		void add(String shard, @Nullable InputStream changes) throws IOException {
			this.records.of(shard).putAll((changes != null) ? read(changes) : Map.of());
			this.records.add(shard);
		}

		@OnShardSnapshot
		void snapshot(String shard, OutputStream state) throws IOException {
			write(this.records.snapshot(shard), state);
		}

		@OnShardDrop
		void drop(String shard, OutputStream changes) throws IOException {
			write(this.records.drop(shard), changes);
		}

	}

}

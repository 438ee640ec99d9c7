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
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;

/**
 * The records of an instance, which are in its memory only.
 */
@ShardHandler
class Records {

	private final Map<String, Map<Integer, byte[]>> shards = new ConcurrentHashMap<>();

	@OnShardAdd
	void add(Shard shard, @Nullable InputStream state) throws IOException {
		this.shards.put(shard.id(), (state != null) ? read(state) : new ConcurrentHashMap<>());
	}

	@OnShardSnapshot
	void snapshot(Shard shard, OutputStream state) throws IOException {
		write(of(shard.id()), state);
	}

	@OnShardDrop
	void drop(Shard shard) {
		this.shards.remove(shard.id());
	}

	Map<Integer, byte[]> of(String shard) {
		Map<Integer, byte[]> records = this.shards.get(shard);
		if (records == null) {
			throw new ShardNotHeldException("records", shard, 0);
		}
		return records;
	}

	Set<String> shards() {
		return new TreeSet<>(this.shards.keySet());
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

}

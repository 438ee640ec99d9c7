package dev.sm.docs;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

// tag::stream[]
@ShardHandler
class IndexShards {

	private final Map<String, SearchIndex> indexes = new ConcurrentHashMap<>();

	@OnShardAdd
	void add(Shard shard, @Nullable InputStream state) throws IOException {
		this.indexes.put(shard.id(), (state != null) ? SearchIndex.read(state) : new SearchIndex());
	}

	@OnShardSnapshot // now and then, and before the drop
	void snapshot(Shard shard, OutputStream state) throws IOException {
		this.indexes.get(shard.id()).write(state);
	}

	@OnShardDrop
	void drop(Shard shard) {
		this.indexes.remove(shard.id());
	}

}
// end::stream[]

/** Stands for something large. */
class SearchIndex {

	private byte[] words = { 1 };

	static SearchIndex read(InputStream source) throws IOException {
		SearchIndex index = new SearchIndex();
		index.words = source.readAllBytes();
		return index;
	}

	void write(OutputStream target) throws IOException {
		target.write(this.words);
	}

}

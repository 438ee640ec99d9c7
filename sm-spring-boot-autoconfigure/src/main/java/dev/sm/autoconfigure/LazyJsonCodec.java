package dev.sm.autoconfigure;

import java.lang.reflect.Type;
import java.util.function.Supplier;

import dev.sm.cache.CacheCodec;
import dev.sm.internal.cache.json.JsonCacheCodec;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.util.function.SingletonSupplier;

/** JSON codec that loads Jackson when the first value needs it, for a faster startup. */
final class LazyJsonCodec implements CacheCodec {

	private final Supplier<JsonCacheCodec> codec;

	LazyJsonCodec(Supplier<JsonMapper> mapper) {
		this.codec = SingletonSupplier.of(() -> new JsonCacheCodec(mapper.get()));
	}

	@Override
	public byte[] encode(Object value) {
		return this.codec.get().encode(value);
	}

	@Override
	public byte[] encode(Object value, Type type) {
		return this.codec.get().encode(value, type);
	}

	@Override
	public <T> T decode(byte[] bytes, Type type) {
		return this.codec.get().decode(bytes, type);
	}

}

package dev.sm.autoconfigure;

import org.jspecify.annotations.Nullable;

import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;

/** Runtime hints for the resources and classes that sm loads in native images. */
final class SmRuntimeHints implements RuntimeHintsRegistrar {

	@Override
	public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
		hints.resources()
			.registerPattern("dev/sm/storage/jdbc/*/*.sql")
			.registerPattern("dev/sm/jdbc/*/*.sql")
			.registerPattern("dev/sm/internal/coordination/redis/*.lua")
			.registerPattern("META-INF/sm/console/*");
	}

}

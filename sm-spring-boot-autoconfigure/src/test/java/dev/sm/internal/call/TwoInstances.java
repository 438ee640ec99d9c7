package dev.sm.internal.call;

import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

import org.springframework.context.ConfigurableApplicationContext;

/** Runs the instances "a" and "b" for all tests of a class, with half the shards each. */
final class TwoInstances implements BeforeAllCallback, AfterAllCallback {

	private final Instances instances = new Instances();

	private final List<Class<?>> beans;

	private Map<String, ConfigurableApplicationContext> contexts;

	TwoInstances(Class<?>... beans) {
		this.beans = List.of(beans);
	}

	@Override
	public void beforeAll(ExtensionContext context) {
		this.contexts = Map.of("a", this.instances.start("a", this.beans), "b", this.instances.start("b", this.beans));
		Instances.awaitEven(get("a"), get("b"));
	}

	@Override
	public void afterAll(ExtensionContext context) {
		this.instances.close();
	}

	ConfigurableApplicationContext get(String id) {
		return this.contexts.get(id);
	}

}

package dev.sm.internal.call;

import java.util.HashMap;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.peer.Request;
import dev.sm.json.ValueMapper;
import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

/** An object with keyed methods behind sm's proxy, as the bean "shop". */
final class KeyedBean<T> {

	static final String SERVICE = "orders";

	final T proxy;

	final KeyedMethods methods;

	/** By default, the shard of a key is its first letter. */
	volatile UnaryOperator<String> shardOfKey = (key) -> key.substring(0, 1);

	/** Creates a bean whose proxy the test does not call. */
	KeyedBean(T target) {
		this(target, () -> null);
	}

	@SuppressWarnings("unchecked")
	KeyedBean(T target, Supplier<Calls> calls) {
		ProxyFactory factory = new ProxyFactory(target);
		factory.addAdvisor(new KeyedMethodAdvisor(calls));
		this.proxy = (T) factory.getProxy();
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("shop", this.proxy);
		this.methods = new KeyedMethods(KeyedDeclaration.findIn(beans, SERVICE), new Router(), (service) -> true,
				new ValueMapper(ValueMapper.builder().build()), beans);
	}

	/** Returns a method whose only argument is called "key". */
	KeyedMethod method(String name) {
		return this.methods.withId("shop." + name + "(key)");
	}

	Request request(String name, String key) {
		KeyedMethod method = method(name);
		return new Request(method.id(), new HashMap<>(), method.writeArguments(new Object[] { key }));
	}

	private final class Router implements ShardRouter {

		@Override
		public String shardFor(String key) {
			return KeyedBean.this.shardOfKey.apply(key);
		}

		@Override
		public ShardRouter forService(String service) {
			return this;
		}

		@Override
		public boolean isOwner(String key) {
			throw new UnsupportedOperationException();
		}

		@Override
		public Optional<ShardOwner> ownerOfShard(String shardId) {
			throw new UnsupportedOperationException();
		}

	}

}

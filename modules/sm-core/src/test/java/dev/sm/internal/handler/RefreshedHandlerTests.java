package dev.sm.internal.handler;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.support.SimpleThreadScope;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class RefreshedHandlerTests {

	private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	@Test
	void handlerWithADropMustBeASingleton() {
		registerInRefreshScope(WithDrop.class);
		assertThatExceptionOfType(InvalidShardHandlerException.class)
			.isThrownBy(() -> ShardHandlers.of(this.beans, "meters"))
			.withMessageContaining("must be a singleton (its scope was 'refresh')");
	}

	@Test
	void handlerThatReturnsItsResourceMayBeRefreshed() {
		registerInRefreshScope(WithResource.class);
		assertThat(ShardHandlers.of(this.beans, "meters").callbacks()).containsOnlyKeys("meters");
	}

	private void registerInRefreshScope(Class<?> type) {
		RootBeanDefinition definition = new RootBeanDefinition(type);
		definition.setScope("refresh");
		this.beans.registerScope("refresh", new SimpleThreadScope());
		this.beans.registerBeanDefinition("handler", definition);
	}

	@ShardHandler
	static class WithDrop {

		@OnShardDrop
		void drop() {
		}

	}

	@ShardHandler
	static class WithResource {

		@OnShardAdd
		AutoCloseable add() {
			return () -> {
			};
		}

	}

}

package dev.sm.internal.call;

import dev.sm.call.ShardKey;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.Mockito.mock;

/** Beans with keyed methods that are not behind sm's proxy. */
class MissingProxyTests {

	@Test
	void beanWhoseMethodWouldRunAtTheCallerFailsTheStart() {
		assertThatExceptionOfType(InvalidKeyedMethodException.class).isThrownBy(() -> methodsOf(new Carts()))
			.withMessageContaining("the bean 'carts' is not behind sm's proxy");
	}

	@Test
	void mockIsLeftAsItIs() {
		assertThat(methodsOf(mock(Carts.class)).withId("carts.add(key)")).isNull();
	}

	private static KeyedMethods methodsOf(Carts bean) {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("carts", bean);
		return new KeyedMethods(KeyedDeclaration.findIn(beans, "orders"), null, (service) -> false,
				new ValueMapper(ValueMapper.builder().build()), beans);
	}

	static class Carts {

		void add(@ShardKey String key) {
		}

	}

}

package dev.sm.internal.services.keyvalue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.mock.web.MockHttpServletRequest;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class RequestAccessTests {

	@Test
	void theTokenLetsARequestIn() {
		assertThatNoException().isThrownBy(() -> new RequestAccess("s3cret").check(fromThisHost("bearer s3cret")));
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "Bearer ", "Bearer s3cre", "Digest s3cret" })
	void nothingElseDoesEvenFromThisHost(String authorization) {
		assertThatThrownBy(() -> new RequestAccess("s3cret").check(fromThisHost(authorization)))
			.hasMessageStartingWith("401");
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "Bearer ", "Bearer null" })
	void withoutAConfiguredTokenNobodyGetsIn(String authorization) {
		assertThatThrownBy(() -> new RequestAccess(null).check(fromThisHost(authorization)))
			.hasMessageStartingWith("403")
			.hasMessageContaining("set 'sm.coordination.raft.http.token'");
	}

	private static MockHttpServletRequest fromThisHost(String authorization) {
		MockHttpServletRequest request = new MockHttpServletRequest();
		request.setRemoteAddr("127.0.0.1");
		if (!authorization.isEmpty()) {
			request.addHeader("Authorization", authorization);
		}
		return request;
	}

}

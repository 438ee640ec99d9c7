package dev.sm.internal.services.keyvalue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.event.OperatorLog;
import dev.sm.internal.coordination.GroupAccess;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which requests change the members of the group.
 */
class GroupControllerTests {

	private final List<String> changes = new ArrayList<>();

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			leave | ''                          | remove self
			leave | {}                          | remove self
			leave | {"id":"b"}                  | remove b
			join  | {"id":"b","raftAddr":"h:1"} | add b@h:1
			join  | {"address":"h:1"}           | add h:1
			""")
	void aClearRequestIsExecuted(String path, String body, String change) throws Exception {
		assertThat(post(path, body)).isEqualTo(200);
		assertThat(this.changes).containsExactly(change);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			leave         | {"member":"b"}
			leave         | {"id":"b","dryRun":"true"}
			leave         | {"id":null}
			leave         | {"id":""}
			leave         | {"id":["b"]}
			leave         | {"id":"b","id":"c"}
			leave         | {}{"id":"b"}
			leave         | null
			leave         | []
			leave         | ' '
			leave         | id=b
			leave?id=b    | ''
			leave?dry=yes | {"id":"b"}
			join          | {"member":"b","raftAddr":"h:1"}
			join?id=b     | {"raftAddr":"h:1"}
			""")
	void anyOtherRequestChangesNothing(String path, String body) throws Exception {
		assertThat(post(path, body)).isEqualTo(400);
		assertThat(this.changes).isEmpty();
	}

	private int post(String path, String body) throws Exception {
		GroupController controller = new GroupController(recordingGroup(), OperatorLog.NONE,
				new RequestAccess("s3cret"));
		return MockMvcBuilders.standaloneSetup(controller)
			.build()
			.perform(MockMvcRequestBuilders.post("/sm/raft/" + path)
				.header("Authorization", "Bearer s3cret")
				.contentType("application/json")
				.content(body))
			.andReturn()
			.getResponse()
			.getStatus();
	}

	private GroupAccess recordingGroup() {
		return ProxyFactory.getProxy(GroupAccess.class, (MethodInterceptor) (call) -> {
			String method = call.getMethod().getName();
			if (method.equals("add") || method.equals("remove")) {
				this.changes.add(method + " " + call.getArguments()[0]);
				return CompletableFuture.completedFuture(null);
			}
			return method.equals("members") ? List.of() : "self";
		});
	}

}

package dev.sm.internal.operations.endpoint;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.operations.SmEventAutoConfiguration;
import dev.sm.event.OperatorAction;
import dev.sm.event.OperatorAction.Outcome;
import dev.sm.event.OperatorLog;
import dev.sm.internal.operations.event.OperatorAudit;
import dev.sm.internal.ownership.RecordingShardManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.InMemoryAuditEventRepository;
import org.springframework.boot.actuate.audit.listener.AuditListener;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What operators do is kept, done or not.
 */
@Tag("full")
class OperatorLogTests {

	@Test
	void writesAreRecordedWithTheirOutcome() {
		List<OperatorAction> recorded = new CopyOnWriteArrayList<>();
		RecordingShardManager orders = new RecordingShardManager("orders");
		try (EndpointServer server = new EndpointServer(
				List.of(new ShardsEndpoint(OperatorServices.ofShards(Map.of("orders", orders), recorded::add))),
				"management.endpoint.shards.access=unrestricted")) {
			server.post("shards/orders", "{\"action\":\"add\",\"shard\":\"s9\",\"task\":\"password\"}");
			server.post("shards/orders", "{\"action\":\"move\",\"shard\":\"s9\"}");
			server.post("shards/none", "{\"action\":\"drain\",\"participant\":\"p\\n1\"}");
			server.get("shards/orders");
		}
		assertThat(recorded).extracting(OperatorAction::outcome)
			.containsExactly(Outcome.DONE, Outcome.REFUSED, Outcome.REFUSED);
		assertThat(recorded.get(0)).hasToString("OperatorAction[who=anonymous, where=SHARDS, action=add, "
				+ "details={service=orders, shard=s9}, outcome=DONE, reason=]");
		assertThat(recorded.get(1).reason()).contains("participant");
		assertThat(recorded.get(2).details()).containsEntry("participant", "p?1");
		assertThat(recorded.get(2).reason()).contains("there is no service 'none'");
	}

	@Test
	void actionsAreAuditEventsOfTheActuator() {
		InMemoryAuditEventRepository repository = new InMemoryAuditEventRepository();
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmEventAutoConfiguration.class))
			.withBean(AuditListener.class, () -> new AuditListener(repository))
			.run((context) -> context.getBean(OperatorLog.class)
				.record(new OperatorAction("ann", OperatorAction.Source.MIGRATION, "begin", Map.of("pool", "default"),
						Outcome.REFUSED, "one runs already")));
		List<AuditEvent> events = repository.find("ann", null, OperatorAudit.TYPE);
		assertThat(events).hasSize(1);
		assertThat(events.get(0).getData()).isEqualTo(Map.of("pool", "default", "where", "migration", "action", "begin",
				"outcome", "REFUSED", "reason", "one runs already"));
	}

}

package dev.sm.docs;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.io.ClassPathResource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The manifests for Kubernetes leave as much time as the defaults of properties take.
 */
class KubernetesDocsTests {

	private static final String AUCTION = "tutorial/kubernetes/auction.yaml";

	private static final String RAFT = "snippets/config/raft-statefulset.yml";

	/** The default of spring.lifecycle.timeout-per-shutdown-phase. */
	private static final Duration PHASE = Duration.ofSeconds(30);

	private final JsonNode properties = metadata().path("properties");

	private List<Map<String, Object>> documents;

	private Map<String, Object> workload;

	private Map<String, Object> pod;

	private Map<String, Object> container;

	@BeforeEach
	void read() throws IOException {
		read(AUCTION);
	}

	private void read(String manifest) throws IOException {
		try (InputStream in = Files.newInputStream(Path.of("../docs/examples", manifest))) {
			this.documents = new ArrayList<>();
			new Yaml().loadAll(in).forEach((document) -> this.documents.add(map(document)));
		}
		this.workload = specs("Deployment", "StatefulSet").get(0);
		this.pod = map(map(this.workload.get("template")).get("spec"));
		this.container = map(((List<?>) this.pod.get("containers")).get(0));
	}

	@Test
	void selectsItsOwnPods() {
		Map<String, Object> labels = map(map(map(this.workload.get("template")).get("metadata")).get("labels"));
		assertThat(specs("Service")).extracting("selector").containsExactly(labels, labels);
		Map<String, Object> selector = Map.of("matchLabels", labels);
		assertThat(specs("Deployment", "PodDisruptionBudget")).extracting("selector")
			.containsExactly(selector, selector);
		assertThat(specs("NetworkPolicy")).extracting("podSelector").containsExactly(selector);
	}

	@Test
	void givesUpOnePodAtATime() {
		assertThat(specs("PodDisruptionBudget")).extracting("maxUnavailable").containsExactly(1);
		assertThat(map(map(this.workload.get("strategy")).get("rollingUpdate"))).containsEntry("maxSurge", 1)
			.containsEntry("maxUnavailable", 0);
		assertThat((int) this.workload.get("minReadySeconds")).isPositive();
	}

	@ParameterizedTest
	@ValueSource(strings = { AUCTION, RAFT })
	void waitsForTheStopToEnd(String manifest) throws IOException {
		read(manifest);
		Duration preStop = seconds(map(map(map(this.container.get("lifecycle")).get("preStop")).get("sleep")),
				"seconds");
		Duration stop = preStop.plus(byDefault("sm.participant.stop-delay")).plus(PHASE.multipliedBy(2));
		assertThat(seconds(this.pod, "terminationGracePeriodSeconds")).isGreaterThan(stop);
		assertThat(byDefault("sm.shards.handler-timeout")).isLessThan(PHASE.minusSeconds(1));
	}

	@Test
	void leavesTheServiceBeforeSigterm() {
		Map<String, Object> probe = map(this.container.get("readinessProbe"));
		Duration preStop = seconds(map(map(map(this.container.get("lifecycle")).get("preStop")).get("sleep")),
				"seconds");
		assertThat(failureTime(probe)).isLessThan(preStop);
	}

	@Test
	void probesOnlyWhatADrainLeavesAlone() {
		assertThat(path("livenessProbe")).isEqualTo("/actuator/health/liveness");
		assertThat(path("startupProbe")).isEqualTo("/actuator/health/liveness");
		assertThat(path("readinessProbe")).isEqualTo("/actuator/health/readiness");
	}

	@ParameterizedTest
	@ValueSource(strings = { AUCTION, RAFT })
	void letsAStartWaitForTheStore(String manifest) throws IOException {
		read(manifest);
		assertThat(failureTime(map(this.container.get("startupProbe"))))
			.isGreaterThan(byDefault("sm.coordination.start-timeout").plusSeconds(30));
	}

	@Test
	void setsPropertiesThatThereAre() {
		List<?> variables = (List<?>) this.container.get("env");
		assertThat(variables).extracting((variable) -> (String) map(variable).get("name"))
			.filteredOn((name) -> name.startsWith("SM_"))
			.isNotEmpty()
			.allMatch(this::isProperty, "is the name of a property");
	}

	private List<Map<String, Object>> specs(String... kinds) {
		return this.documents.stream()
			.filter((document) -> List.of(kinds).contains((String) document.get("kind")))
			.map((document) -> map(document.get("spec")))
			.toList();
	}

	private boolean isProperty(String variable) {
		return this.properties.valueStream()
			.map((property) -> property.path("name").asString().replace("-", "").replace('.', '_'))
			.anyMatch(variable::equalsIgnoreCase)
				|| this.properties.valueStream()
					.map((property) -> property.path("name").asString().replace('-', '_').replace('.', '_'))
					.anyMatch(variable::equalsIgnoreCase);
	}

	private Duration byDefault(String property) {
		return DurationStyle.detectAndParse(this.properties.valueStream()
			.filter((known) -> known.path("name").asString().equals(property))
			.findFirst()
			.orElseThrow()
			.path("defaultValue")
			.asString());
	}

	private String path(String probe) {
		return (String) map(map(this.container.get(probe)).get("httpGet")).get("path");
	}

	private static Duration failureTime(Map<String, Object> probe) {
		return seconds(probe, "periodSeconds").multipliedBy((int) probe.get("failureThreshold"));
	}

	private static Duration seconds(Map<String, Object> map, String key) {
		return Duration.ofSeconds((int) map.get(key));
	}

	@SuppressWarnings("unchecked")
	private static Map<String, Object> map(Object value) {
		return (Map<String, Object>) value;
	}

	private static JsonNode metadata() {
		try (InputStream in = new ClassPathResource("META-INF/spring-configuration-metadata.json").getInputStream()) {
			return JsonMapper.builder().build().readTree(in);
		}
		catch (IOException ex) {
			throw new AssertionError(ex);
		}
	}

}

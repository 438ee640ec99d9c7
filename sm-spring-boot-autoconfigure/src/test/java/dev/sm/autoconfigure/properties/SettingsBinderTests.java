package dev.sm.autoconfigure.properties;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.internal.start.StartFailureException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Values and names as people type them. */
class SettingsBinderTests {

	private static final String POOL = "sm.cache.pools.p.";

	private final MockEnvironment environment = new MockEnvironment();

	static Stream<String> durations() {
		return durations("sm", ResolvableType.forClass(SmProperties.class));
	}

	private static Stream<String> durations(String name, ResolvableType type) {
		if (type.toClass() == Map.class) {
			return durations(name + ".x", type.getGeneric(1));
		}
		if (!type.toClass().isRecord()) {
			return (type.toClass() == Duration.class) ? Stream.of(name) : Stream.empty();
		}
		return Stream.of(type.toClass().getRecordComponents())
			.flatMap((RecordComponent each) -> durations(
					name + "." + DataObjectPropertyName.toDashedForm(each.getName()),
					ResolvableType.forType(each.getGenericType())));
	}

	@ParameterizedTest
	@MethodSource("durations")
	void noDurationIsTakenForMilliseconds(String name) {
		this.environment.setProperty(name, "3600");
		assertRejected("'" + name + "' must have a unit, as in '3600s' or '3600ms' (was '3600').");
	}

	@ParameterizedTest
	@ValueSource(strings = { "3600", "'3600 '", "'+3600'", "'03600'", "1.5", "'${RETENTION:3600}'" })
	void durationNeedsAUnitHoweverItsNumberIsWritten(String value) throws IOException {
		addFile("sm.state.request-retention: " + value);
		assertRejected("'sm.state.request-retention' must have a unit");
	}

	@Test
	void zeroAndTheDurationsOfTheApplicationNeedNoUnit() throws IOException {
		addFile("{ sm.balance.cool-down: 0, sm.calls.timeout: PT5S, shop.timeout: 3600, shop.greeting: 'Hello ' }");
		assertThat(bind().balance().coolDown()).isZero();
		assertThat(bind().calls().timeout()).hasSeconds(5);
		assertThat(SettingsBinder.get(this.environment).bind("shop.timeout", Duration.class).get()).hasMillis(3600);
		assertThat(SettingsBinder.get(this.environment).bind("shop.greeting", String.class).get()).isEqualTo("Hello ");
	}

	@Test
	void spacesAreDroppedFromValuesOfEachType() {
		this.environment.withProperty("spring.application.name", "shop ")
			.withProperty("variable", " 5s\n")
			.withProperty("sm.calls.timeout", "${variable}")
			.withProperty("sm.participant.tags", " a , b ")
			.withProperty("sm.backplane.caches.names[0]", "prices\t")
			.withProperty("sm.removed-names", " ")
			.withProperty("sm.shards.program.url", "http://127.0.0.1:9000 ")
			.withProperty(POOL + "key-prefix", "my orders: ")
			.withProperty(POOL + "default-ttl", " ")
			.withProperty(POOL + "repair.directory", "missed ")
			.withProperty(POOL + "nodes.n.label", " beta ");
		SmProperties properties = bind();
		assertThat(properties.determineService(this.environment)).isEqualTo("shop");
		assertThat(properties.calls().timeout()).hasSeconds(5);
		assertThat(properties.participant().tags()).containsExactly("a", "b");
		assertThat(BackplaneProperties.Caches.of(this.environment).names()).containsExactly("prices");
		assertThat(properties.removedNames()).isEmpty();
		assertThat(properties.shards().program().url()).hasPort(9000);
		CacheProperties.Pool pool = properties.cache().pools().get("p");
		assertThat(pool.keyPrefix()).isEqualTo("my orders:");
		assertThat(pool.defaultTtl()).isNull();
		assertThat(pool.repair().directory()).isEqualTo(Path.of("missed"));
		assertThat(pool.nodes().get("n").label()).isEqualTo("beta");
	}

	@ParameterizedTest
	@ValueSource(strings = { " secret ", "\" secret \"" })
	void secretsStayAsTheyAre(String secret) {
		this.environment.withProperty("sm.coordination.etcd.password", secret)
			.withProperty("sm.coordination.raft.http.token", secret)
			.withProperty(POOL + "nodes.n.password", secret);
		SmProperties properties = bind();
		assertThat(properties.coordination().etcd().password()).isEqualTo(secret);
		assertThat(properties.coordination().raft().http().token()).isEqualTo(secret);
		assertThat(properties.cache().pools().get("p").nodes().get("n").password()).isEqualTo(secret);
	}

	@Test
	void doubleQuotesKeepSpacesAndHaveNoOtherMeaning() {
		this.environment.withProperty("sm.service", "\"shop \" ").withProperty(POOL + "key-prefix", "\"a\"");
		assertThat(bind().service()).isEqualTo("shop ");
		assertThat(bind().cache().pools().get("p").keyPrefix()).isEqualTo("\"a\"");
	}

	@ParameterizedTest
	@ValueSource(strings = { "[ { url: 'memory:' } ]", "[ 'memory:' ]" })
	void nodesInAListAreRejected(String nodes) throws IOException {
		addFile(POOL + "nodes: " + nodes);
		assertRejected("'sm.cache.pools.p.nodes' is a list");
	}

	@ParameterizedTest
	@ValueSource(strings = { "'redis://:s3cret@a,redis://:s3cret@b'", "{ a: 'redis://:s3cret@a' }",
			"['redis://:s3cret@a']" })
	void urlsInPlaceOfNodesAreRejectedWithoutBeingShown(String nodes) throws IOException {
		addFile(POOL + "nodes: " + nodes);
		assertThatExceptionOfType(BindException.class).isThrownBy(this::bind)
			.havingRootCause()
			.isInstanceOf(StartFailureException.class)
			.withMessageContaining("'sm.cache.pools.p.nodes")
			.withMessageNotContaining("s3cret");
	}

	@ParameterizedTest
	@CsvSource({ "sm.messages.inboxes, sm.messages.inboxes.<name>", "sm.cache.pools.p, sm.cache.pools.p" })
	void adviceForATextInPlaceOfPropertiesNamesThatMap(String name, String parent) {
		this.environment.setProperty(name, "text");
		assertThatExceptionOfType(BindException.class).isThrownBy(this::bind)
			.havingRootCause()
			.isInstanceOfSatisfying(StartFailureException.class,
					(ex) -> assertThat(ex.getAction()).contains("'" + parent + ".<property>'"));
	}

	@Test
	void numbersMayBeNames() throws IOException {
		addFile(POOL + "nodes: { '0': { url: 'memory:' }, 1: { url: 'memory:' } }");
		setVariable("SM_CACHE_POOLS_P_NODES_0_WEIGHT", "7");
		assertThat(nodes()).containsOnlyKeys("0", "1");
		assertThat(nodes().get("0").weight()).isEqualTo(7);
	}

	@ParameterizedTest
	@ValueSource(strings = { "ip-11-1", "ip111", "IP-1-11" })
	void twoNodesThatBootReadsAsOneAreRejected(String other) throws IOException {
		addFile(POOL + "nodes: { ip-1-11: { url: 'memory:a' }, " + other + ": { url: 'memory:b' } }");
		assertRejected("reads 'ip-1-11' and '" + other + "' below 'sm.cache.pools.p.nodes' as one name");
	}

	@Test
	void suchNodesAreRejectedInTwoFilesToo() throws IOException {
		addFile(POOL + "nodes.ip-1-11.url: 'memory:a'");
		addFile(POOL + "nodes.ip-11-1.url: 'memory:b'");
		assertRejected("as one name");
	}

	@Test
	void oneNodeMayHaveTwoSpellings() throws IOException {
		addFile(POOL + "nodes: { redis-a: { url: 'memory:a' }, redisA: { weight: 7 } }");
		addFile(POOL + "nodes.redis_a.url: 'memory:b'");
		assertThat(nodes()).containsOnlyKeys("redis-a");
		assertThat(nodes().get("redis-a").url()).isEqualTo("memory:b");
	}

	@Test
	void nodeWithADotInItsNameIsNotDropped() throws IOException {
		addFile(POOL + "nodes: { a: { url: 'memory:a' }, cache.internal: { url: 'memory:b' } }");
		assertRejected("at its first dot");
	}

	@ParameterizedTest
	@CsvSource({ "REDIS_A, .redis-a", "REDIS_1, .redis-1", "REDIS_A, [redis-a]" })
	void variableWithAnUnderscoreInTheNameOfANodeIsNotIgnored(String inVariable, String inFile) throws IOException {
		setVariable("SM_CACHE_POOLS_P_NODES_" + inVariable + "_URL", "memory:b");
		assertRejected("at its first underscore");
		addFile(POOL + "nodes" + inFile + ".weight: 7");
		assertThat(nodes().values()).map(CacheProperties.Node::url).containsExactly("memory:b");
	}

	@Test
	void bracketsKeepNamesApart() throws IOException {
		addFile(POOL + "nodes: { '[ip-1-11]': { url: a }, '[ip-11-1]': { url: b }, '[cache.internal]': { url: c } }");
		assertThat(nodes().keySet()).containsExactly("ip-1-11", "ip-11-1", "cache.internal");
		assertThat(nodes().values()).map(CacheProperties.Node::url).containsExactly("a", "b", "c");
	}

	private void addFile(String yaml) throws IOException {
		new YamlPropertySourceLoader().load(yaml, new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)))
			.forEach(this.environment.getPropertySources()::addFirst);
	}

	private void setVariable(String name, String value) {
		this.environment.getPropertySources()
			.addFirst(new SystemEnvironmentPropertySource("systemEnvironment", Map.of(name, value)));
	}

	private Map<String, CacheProperties.Node> nodes() {
		return bind().cache().pools().get("p").nodes();
	}

	private SmProperties bind() {
		return SettingsBinder.get(this.environment).bindOrCreate("sm", SmProperties.class);
	}

	private void assertRejected(String message) {
		assertThatExceptionOfType(BindException.class).isThrownBy(this::bind)
			.havingRootCause()
			.withMessageContaining(message);
	}

}

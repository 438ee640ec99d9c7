package dev.sm.architecture;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Shows that each rule catches a planted violation. */
@Tag("nightly")
class ArchitectureRulesTests {

	/** A rule, then one or two classes, each after its package below {@code dev.sm}. */
	private static final String PLANTS = """
			internalCodeIsInARoom | internal.util: class Bad { }
			roomsUseLowerFloorsOnly | internal.storage: class Bad { dev.sm.internal.cache.Up up; } | internal.cache: public class Up { }
			roomsUseLowerFloorsOnly | internal.message: class Bad { dev.sm.internal.cache.Beside[] beside; } | internal.cache: public class Beside { }
			apiUsesNothingInternal | cache: class Bad { dev.sm.internal.cache.Hidden hidden; } | internal.cache: public class Hidden { }
			noSignatureNamesAnInternalType | autoconfigure: public interface Bad { java.util.List<dev.sm.internal.cache.Hidden> all(); } | internal.cache: public class Hidden { }
			noSignatureNamesAnInternalType | autoconfigure: public class Bad extends dev.sm.internal.cache.Hidden { } | internal.cache: public class Hidden { }
			wiringIsHidden | autoconfigure: public class BadConfiguration { }
			adaptersAreLeaves | internal.ownership: class Bad { dev.sm.internal.coordination.local.Adapter store; } | internal.coordination.local: public class Adapter { }
			adaptersAreLeaves | internal.storage.redis: class Bad { dev.sm.internal.storage.memory.Adapter node; } | internal.storage.memory: public class Adapter { }
			optionalLibrariesStayInTheirPackages | internal.cache.pool: class Bad { io.lettuce.core.RedisURI uri; }
			pureCodeUsesNoSpring | shard: class Bad { org.springframework.core.Ordered ordered; }
			operationsDoNotKnowTheWiring | internal.operations: class Bad { dev.sm.autoconfigure.Wiring wiring; } | autoconfigure: public class Wiring { }
			onlyTheWiringKnowsAutoConfiguration | internal.operations: class Bad { @Bean Object bean() { return null; } }
			onlyTheWiringKnowsAutoConfiguration | internal.operations: @Conditional(Condition.class) class Bad { }
			switchesAreBound | autoconfigure: @org.springframework.boot.autoconfigure.condition.ConditionalOnProperty("sm.a") class Bad { }
			noCycles | shard: public class Left { dev.sm.cache.Right right; } | cache: public class Right { dev.sm.shard.Left left; }
			simulatedCodeReadsNoClock | internal.ownership.controller: class Bad { long now = System.nanoTime(); }
			simulatedCodeReadsNoClock | internal.ownership.runtime: class BadStateMachine { java.util.function.LongSupplier clock = System::nanoTime; }
			simulatedCodeReadsNoClock | internal.cache.pool: class Bad { Object now = java.time.Instant.now(); }
			simulatedCodeReadsNoClock | internal.cache.pool: class Bad { Object random = new java.util.Random(); }
			simulatedCodeReadsNoClock | internal.cache.pool: class Bad { Object thread = new Thread(); }
			simulatedCodeReadsNoClock | internal.cache.pool: class Bad { void pause() throws Exception { Thread.sleep(1); } }
			heldIsForTheApplication | internal.state: class Bad { boolean owns(dev.sm.shard.Shard shard) { return shard.held(); } }
			onlyDialectDetectsTheDatabase | internal.fence: class Bad { String of(java.sql.DatabaseMetaData server) throws Exception { return server.getDatabaseProductName(); } }
			onlyConcurrentMakesThreads | internal.call: class Bad { Object made = new Thread(); }
			onlyConcurrentMakesThreads | internal.call: class Bad { Object made = java.util.concurrent.Executors.newCachedThreadPool(); }
			onlyConcurrentMakesThreads | internal.call: class Bad { Object made = new java.util.concurrent.ScheduledThreadPoolExecutor(1); }
			onlyConcurrentMakesThreads | internal.call: class Bad { Object made = new org.springframework.core.task.SimpleAsyncTaskExecutor(); }
			charsetsAreExplicit | cache: class Bad { byte[] bytes = "key".getBytes(); }
			noObjectStreams | cache: class Bad { java.io.ObjectInputStream in; }
			noObjectStreams | cache: class Bad { org.springframework.core.serializer.DefaultDeserializer reader; }
			secretsAreNotShown | coordination: record Bad(String host, String token) { }
			valuesAreImmutable | shard: public class Bad { int count; }
			autoConfigurations | autoconfigure: @AutoConfiguration public class BadAutoConfiguration { }
			autoConfigurations | autoconfigure: @AutoConfiguration public final class UnlistedAutoConfiguration { }
			beanMethods | autoconfigure: class Bad { @Bean public Object bean() { return null; } }
			beanMethods | autoconfigure: class Bad { @Bean @ConditionalOnClass(String.class) Object bean() { return null; } }
			packagesAreNullMarked | unmarked: class Bad { }
			requestsAreGuarded | internal.services.keyvalue: @RestController class Bad { }
			requestsAreGuarded | internal.services.keyvalue: class Bad { @GetMapping("/bad") void get() { } }
			requestsAreGuarded | internal.services.keyvalue: class Bad extends jakarta.servlet.http.HttpServlet { }
			noMvcConfigurers | autoconfigure: class Bad implements org.springframework.web.servlet.config.annotation.WebMvcConfigurer { }
			proxiesAreChosen | internal.routing: class Bad { Object client = java.net.http.HttpClient.newBuilder().build(); }
			""";

	private static final String IMPORTS = """
			import org.springframework.boot.autoconfigure.*;
			import org.springframework.boot.autoconfigure.condition.*;
			import org.springframework.context.annotation.*;
			import org.springframework.web.bind.annotation.*;
			""";

	private static final Pattern PLANTED_CLASS = Pattern
		.compile("\\| ([\\w.]+): ([^|]*?(?:class|interface|record) (\\w+)[^|]*)");

	private final Map<String, ArchRule> rules = new ArchitectureRules().byName();

	@TempDir
	private Path folder;

	static Stream<String> plants() {
		return PLANTS.lines();
	}

	@ParameterizedTest
	@MethodSource("plants")
	void catches(String plant) throws IOException {
		assertThat(violates(plant)).isTrue();
	}

	@Test
	void everyRuleHasAPlant() {
		assertThat(plants().map(ArchitectureRulesTests::rule)).containsAll(this.rules.keySet());
	}

	@Test
	void codeThatNoSimulationRunsMayReadTheClock() throws IOException {
		assertThat(violates(
				"simulatedCodeReadsNoClock | internal.storage.redis: class Good { long now = System.nanoTime(); }"))
			.isFalse();
	}

	private static String rule(String plant) {
		return plant.substring(0, plant.indexOf(' '));
	}

	private boolean violates(String plant) throws IOException {
		compile(plant);
		// ArchUnit loads classes for reflection with the thread's class loader
		ClassLoader original = Thread.currentThread().getContextClassLoader();
		try (URLClassLoader planted = new URLClassLoader(new URL[] { this.folder.toUri().toURL() }, original)) {
			Thread.currentThread().setContextClassLoader(planted);
			return this.rules.get(rule(plant)).evaluate(new ClassFileImporter().importPath(this.folder)).hasViolation();
		}
		finally {
			Thread.currentThread().setContextClassLoader(original);
		}
	}

	private void compile(String plant) throws IOException {
		List<String> arguments = new ArrayList<>(
				List.of("-proc:none", "-d", this.folder.toString(), "-cp", System.getProperty("java.class.path")));
		for (Matcher type = PLANTED_CLASS.matcher(plant); type.find();) {
			String source = "package dev.sm." + type.group(1) + ";" + IMPORTS + type.group(2);
			arguments.add(Files.writeString(this.folder.resolve(type.group(3) + ".java"), source).toString());
		}
		StringWriter messages = new StringWriter();
		PrintWriter out = new PrintWriter(messages);
		int status = ToolProvider.findFirst("javac").orElseThrow().run(out, out, arguments.toArray(String[]::new));
		assertThat(status).as(messages::toString).isZero();
	}

}

package dev.sm.benchmarks;

import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

import dev.sm.benchmarks.startup.StartupApplication;

/**
 * An application as it is started to be measured: with less or more on its class path and
 * in its configuration.
 */
@SuppressWarnings("ImmutableEnumChecker") // the lists cannot be changed
enum StartupVariant {

	/** What {@code spring-boot-starter-webmvc} and actuator bring. */
	PLAIN("without sm", false, List.of(), List.of()),

	HANDLER("a shard handler", true, StartupApplication.BEANS,
			List.of("--spring.main.sources=" + StartupHandler.class.getName()));

	private static final Predicate<String> APPLICATION = matching("sm-benchmarks.jar", "spring-boot.*",
			"spring-(aop|beans|context|core|expression|web|webmvc)-[0-9].*", "tomcat-embed-.*", "jackson-.*",
			"micrometer-.*", "jspecify-.*", "logback-.*", "slf4j-.*", "jul-to-slf4j-.*", "log4j-(api|to-slf4j)-.*",
			"snakeyaml-.*", "commons-logging-.*", "jakarta.annotation-api-.*", "HdrHistogram-.*", "LatencyUtils-.*")
		.and(matching("spring-boot-(starter-)?(data|jdbc|netty|persistence|reactor|sql|transaction)-.*").negate());

	private static final Predicate<String> STARTER = matching("sm-spring-boot-[a-z]+-[0-9.]+(-SNAPSHOT)?.jar",
			"sm-(core|keyed|cache)-[0-9.]+(-SNAPSHOT)?.jar", "spring-tx-.*", "hash4j-.*", "httpcore5-[0-9].*");

	private final String label;

	private final boolean starter;

	private final List<String> beans;

	private final List<String> arguments;

	StartupVariant(String label, boolean starter, List<String> beans, List<String> arguments) {
		this.label = label;
		this.starter = starter;
		this.beans = beans;
		this.arguments = arguments;
	}

	private static Predicate<String> matching(String... names) {
		return Pattern.compile(String.join("|", names)).asMatchPredicate();
	}

	/** What it is called in the table. */
	String label() {
		return this.label;
	}

	/** Those of {@link StartupApplication#BEANS} that it must have. */
	List<String> beans() {
		return this.beans;
	}

	/** What its command line says. */
	List<String> arguments() {
		return this.arguments;
	}

	/** Accepts the file names of the libraries that such an application has. */
	Predicate<String> libraries() {
		return this.starter ? APPLICATION.or(STARTER) : APPLICATION;
	}

}

package dev.sm.architecture;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.Timer;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaPackage;
import com.tngtech.archunit.lang.AbstractClassesTransformer;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ClassesTransformer;
import com.tngtech.archunit.lang.CompositeArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.storage.ResponseThread;
import dev.sm.shard.Shard;
import org.jspecify.annotations.NullMarked;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.util.CustomizableThreadCreator;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.all;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

/** The rules of {@code design/architecture.md}. */
final class ArchitectureRules {

	private static final String INTERNAL = "dev.sm.internal..";

	private static final String WIRING = "dev.sm.autoconfigure..";

	private static final List<Class<?>> CLOCKS_THREADS_AND_CHANCE = List.of(Thread.class, Executors.class,
			Threads.class, ThreadLocalRandom.class);

	private static final List<Class<?>> THREAD_MAKERS = List.of(Thread.class, Timer.class, ExecutorService.class,
			CustomizableThreadCreator.class, VirtualThreadTaskExecutor.class);

	Map<String, ArchRule> byName() {
		Map<String, ArchRule> rules = new LinkedHashMap<>();
		rules.put("internalCodeIsInARoom", internalCodeIsInARoom());
		rules.put("roomsUseLowerFloorsOnly", roomsUseLowerFloorsOnly());
		rules.put("apiUsesNothingInternal", apiUsesNothingInternal());
		rules.put("noSignatureNamesAnInternalType", noSignatureNamesAnInternalType());
		rules.put("wiringIsHidden", wiringIsHidden());
		rules.put("adaptersAreLeaves", adaptersAreLeaves());
		rules.put("optionalLibrariesStayInTheirPackages", optionalLibrariesStayInTheirPackages());
		rules.put("pureCodeUsesNoSpring", pureCodeUsesNoSpring());
		rules.put("operationsDoNotKnowTheWiring", operationsDoNotKnowTheWiring());
		rules.put("onlyTheWiringKnowsAutoConfiguration", onlyTheWiringKnowsAutoConfiguration());
		rules.put("switchesAreBound", switchesAreBound());
		rules.put("noCycles", noCycles());
		rules.put("simulatedCodeReadsNoClock", simulatedCodeReadsNoClock());
		rules.put("onlyDialectDetectsTheDatabase", onlyDialectDetectsTheDatabase());
		rules.put("onlyConcurrentMakesThreads", onlyConcurrentMakesThreads());
		rules.put("heldIsForTheApplication", heldIsForTheApplication());
		rules.put("charsetsAreExplicit", charsetsAreExplicit());
		rules.put("noObjectStreams", noObjectStreams());
		rules.put("secretsAreNotShown", secretsAreNotShown());
		rules.put("valuesAreImmutable", valuesAreImmutable());
		rules.put("autoConfigurations", autoConfigurations());
		rules.put("beanMethods", beanMethods());
		rules.put("packagesAreNullMarked", packagesAreNullMarked());
		rules.putAll(new WebRules().byName());
		return rules;
	}

	private static String[] in(List<String> names) {
		return names.stream().map((name) -> "dev.sm." + name).toArray(String[]::new);
	}

	private ArchRule internalCodeIsInARoom() {
		return classes().that()
			.resideInAPackage(INTERNAL)
			.should()
			.resideInAnyPackage(
					in(Rooms.FLOORS.stream().flatMap(List::stream).map((room) -> "internal." + room + "..").toList()))
			.allowEmptyShould(true);
	}

	private ArchRule roomsUseLowerFloorsOnly() {
		return classes().that()
			.resideInAPackage(INTERNAL)
			.should(onlyUse("use only rooms on lower floors",
					(from, to) -> room(to).isEmpty() || room(to).equals(room(from))
							|| depth(room(to)) > depth(room(from))))
			.allowEmptyShould(true);
	}

	/** Empty outside {@code internal}. */
	private static String room(JavaClass type) {
		return type.getPackageName().startsWith("dev.sm.internal.") ? type.getPackageName().split("\\.")[3] : "";
	}

	private static long depth(String room) {
		return Rooms.FLOORS.stream().takeWhile((floor) -> !floor.contains(room)).count();
	}

	private static ArchCondition<JavaClass> onlyUse(String description, BiPredicate<JavaClass, JavaClass> allowed) {
		return new ArchCondition<>(description) {
			@Override
			public void check(JavaClass type, ConditionEvents events) {
				type.getDirectDependenciesFromSelf()
					.stream()
					.filter((dependency) -> !allowed.test(type, dependency.getTargetClass().getBaseComponentType()))
					.forEach((dependency) -> events
						.add(SimpleConditionEvent.violated(dependency, dependency.getDescription())));
			}
		};
	}

	/**
	 * Applications construct {@code ShardedRedisConnectionFactory} themselves, so it
	 * needs one internal interface to reach its pool.
	 */
	private ArchRule apiUsesNothingInternal() {
		return noClasses().that()
			.resideOutsideOfPackages(INTERNAL, WIRING)
			.should()
			.dependOnClassesThat(JavaClass.Predicates.resideInAPackage(INTERNAL)
				.and(DescribedPredicate.not(JavaClass.Predicates.simpleName("RedisConnectionSource"))))
			.allowEmptyShould(true);
	}

	private ArchRule noSignatureNamesAnInternalType() {
		return classes().that()
			.resideOutsideOfPackage(INTERNAL)
			.should(new ArchCondition<>("name no internal type where a user sees it") {
				@Override
				public void check(JavaClass type, ConditionEvents events) {
					if (isVisible(type)) {
						signatures(type.reflect()).filter((signature) -> signature.contains("dev.sm.internal."))
							.forEach((signature) -> events
								.add(SimpleConditionEvent.violated(type, type.getName() + ": " + signature)));
					}
				}
			})
			.allowEmptyShould(true);
	}

	private static boolean isVisible(JavaClass type) {
		return type.getModifiers().contains(JavaModifier.PUBLIC)
				&& type.getEnclosingClass().map(ArchitectureRules::isVisible).orElse(true);
	}

	private static Stream<String> signatures(Class<?> type) {
		Stream<String> members = Stream
			.of(type.getDeclaredConstructors(), type.getDeclaredMethods(), type.getDeclaredFields())
			.<Member>flatMap(Stream::of)
			.filter((member) -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
			.map((member) -> (member instanceof Field field) ? field.toGenericString()
					: ((Executable) member).toGenericString());
		return Stream.concat(members, Stream.of(type.toGenericString(), String.valueOf(type.getGenericSuperclass()),
				Arrays.toString(type.getGenericInterfaces())));
	}

	private ArchRule wiringIsHidden() {
		return classes().that()
			.resideInAPackage(WIRING)
			.and()
			.areTopLevelClasses()
			.and()
			.arePublic()
			.and()
			.areNotEnums()
			.should()
			.haveNameMatching(
					".*(AutoConfiguration|Properties|ConnectionDetails|\\.SettingsBinder|\\.ConditionalOnSwitch)")
			.because("whatever is public outside 'internal' is API")
			.allowEmptyShould(true);
	}

	private ArchRule adaptersAreLeaves() {
		Set<String> adapters = Set.of(in(Rooms.ADAPTERS));
		return classes().that()
			.resideOutsideOfPackage(WIRING)
			.should(onlyUse("use no adapter but their own",
					(from, to) -> !adapters.contains(to.getPackageName())
							|| to.getPackageName().equals(from.getPackageName())))
			.allowEmptyShould(true);
	}

	private ArchRule optionalLibrariesStayInTheirPackages() {
		return CompositeArchRule
			.of(Rooms.OPTIONAL_LIBRARIES.entrySet()
				.stream()
				.map((library) -> noClasses().that()
					.resideOutsideOfPackage(WIRING)
					.and()
					.resideOutsideOfPackages(in(library.getValue()))
					.should()
					.dependOnClassesThat()
					.resideInAPackage(library.getKey()))
				.toList())
			.allowEmptyShould(true);
	}

	private ArchRule pureCodeUsesNoSpring() {
		return noClasses().that()
			.resideInAnyPackage(in(Rooms.PURE))
			.should()
			.dependOnClassesThat()
			.resideInAPackage("org.springframework..")
			.allowEmptyShould(true);
	}

	private static JavaClass outermost(JavaClass type) {
		JavaClass outermost = type;
		while (outermost.getEnclosingClass().isPresent()) {
			outermost = outermost.getEnclosingClass().get();
		}
		return outermost;
	}

	/** For all other packages, the compiler checks this: they are in other modules. */
	private ArchRule operationsDoNotKnowTheWiring() {
		return noClasses().that()
			.resideInAPackage("dev.sm.internal.operations..")
			.should()
			.dependOnClassesThat()
			.resideInAPackage(WIRING)
			.allowEmptyShould(true);
	}

	private ArchRule onlyTheWiringKnowsAutoConfiguration() {
		return noClasses().that()
			.resideOutsideOfPackage(WIRING)
			.should()
			.dependOnClassesThat()
			.resideInAnyPackage("org.springframework.boot.autoconfigure..",
					"org.springframework.boot.context.properties..")
			.orShould()
			.dependOnClassesThat()
			.areAssignableTo(Bean.class)
			.orShould()
			.dependOnClassesThat()
			.areAssignableTo(Conditional.class)
			.allowEmptyShould(true);
	}

	private ArchRule switchesAreBound() {
		return noClasses().should()
			.dependOnClassesThat()
			.haveNameMatching("org\\.springframework\\..*\\.ConditionalOn(Boolean)?Propert(y|ies)")
			.because("those conditions compare text, whereas ConditionalOnSwitch reads a switch as its property does")
			.allowEmptyShould(true);
	}

	private ArchRule noCycles() {
		return slices().matching("(**)").should().beFreeOfCycles().allowEmptyShould(true);
	}

	private ArchRule simulatedCodeReadsNoClock() {
		DescribedPredicate<JavaClass> inSimulatedPackage = JavaClass.Predicates.resideInAnyPackage(in(Rooms.SIMULATED));
		return noClasses().that(DescribedPredicate.describe("a simulation runs", (type) -> {
			String name = outermost(type).getSimpleName();
			return name.endsWith("StateMachine")
					|| (inSimulatedPackage.test(type) && !Rooms.NOT_SIMULATED.contains(name));
		})).should().accessTargetWhere(new DescribedPredicate<>("a clock, a thread or chance is reached for") {
			@Override
			public boolean test(JavaAccess<?> access) {
				return isClockThreadOrChance(access.getTarget());
			}
		})
			.because("time, threads and randomness are arguments, so that every decision can be replayed")
			.allowEmptyShould(true);
	}

	private static boolean isClockThreadOrChance(AccessTarget target) {
		String name = target.getName();
		JavaClass owner = target.getOwner();
		if (owner.isEquivalentTo(System.class)) {
			return name.equals("nanoTime") || name.equals("currentTimeMillis");
		}
		if (owner.isEquivalentTo(Instant.class)) {
			return name.equals("now");
		}
		if (owner.isEquivalentTo(Clock.class)) {
			return name.startsWith("system");
		}
		if (owner.isEquivalentTo(UUID.class)) {
			return name.equals("randomUUID");
		}
		if (owner.isEquivalentTo(Random.class)) {
			return name.equals("<init>") && target.getFullName().endsWith("()");
		}
		return CLOCKS_THREADS_AND_CHANCE.stream().anyMatch(owner::isEquivalentTo) && !name.equals("currentThread")
				&& !name.equals("interrupt") && !name.equals("interrupted");
	}

	private ArchRule onlyDialectDetectsTheDatabase() {
		return noClasses().that()
			.doNotBelongToAnyOf(Dialect.class)
			.should()
			.accessTargetWhere(DescribedPredicate.describe("the name of the database product is read",
					(access) -> access.getName().equals("getDatabaseProductName")))
			.because("features that each detect the database end up with different SQL for the same thing")
			.allowEmptyShould(true);
	}

	/** ManagedShard itself asks on behalf of the application. */
	private ArchRule heldIsForTheApplication() {
		return noClasses().that()
			.resideInAnyPackage(INTERNAL, WIRING)
			.and()
			.haveNameNotMatching(".*\\.ManagedShard(\\$Adapter)?")
			.should()
			.accessTargetWhere(DescribedPredicate.describe("a shard is asked whether it is held",
					(JavaAccess<?> access) -> access.getName().equals("held")
							&& access.getTargetOwner().isAssignableTo(Shard.class)))
			.because("a negative answer repeats the shard's jobs, which ManagedShard.isValid() does not")
			.allowEmptyShould(true);
	}

	private ArchRule onlyConcurrentMakesThreads() {
		return noClasses().that()
			.resideOutsideOfPackage("dev.sm.internal.concurrent")
			.should()
			.accessTargetWhere(
					DescribedPredicate.describe("a thread or an executor is made", ArchitectureRules::makesThreads))
			.because("Threads decides whether a thread is a daemon, and what it inherits")
			.allowEmptyShould(true);
	}

	/** A storage adapter may subclass Thread, to mark it as a {@link ResponseThread}. */
	private static boolean makesThreads(JavaAccess<?> access) {
		JavaClass target = access.getTargetOwner();
		if (target.isAssignableTo(ResponseThread.class)
				|| access.getOriginOwner().isAssignableTo(ResponseThread.class)) {
			return false;
		}
		return target.isEquivalentTo(Executors.class)
				|| (access.getName().equals("<init>") && THREAD_MAKERS.stream().anyMatch(target::isAssignableTo));
	}

	private ArchRule charsetsAreExplicit() {
		return noClasses().should()
			.callMethod(String.class, "getBytes")
			.because("a key must be placed alike on every host")
			.allowEmptyShould(true);
	}

	/** The one exception has a filter, which {@code ExceptionCodecTests} attacks. */
	private ArchRule noObjectStreams() {
		return noClasses().that()
			.haveNameNotMatching("dev\\.sm\\.internal\\.call\\.ExceptionCodec(\\$.*)?")
			.should()
			.dependOnClassesThat()
			.haveNameMatching("java\\.io\\.Object(In|Out)put.*|java\\.io\\.Externalizable|java\\.beans\\.XMLDecoder"
					+ "|java\\.rmi\\..*|javax\\.naming\\..*|org\\.springframework\\.core\\.serializer\\..*"
					+ "|org\\.springframework\\.util\\.SerializationUtils|.*\\.JdkSerializationRedisSerializer")
			.because("whoever can write what is read would choose which objects are made")
			.allowEmptyShould(true);
	}

	private ArchRule secretsAreNotShown() {
		return classes().that()
			.areRecords()
			.should(new ArchCondition<>("have a toString() of their own if they hold what may be a secret") {
				@Override
				public void check(JavaClass type, ConditionEvents events) {
					// the one that the compiler makes is final, and tells all
					boolean silent = type.tryGetMethod("toString")
						.map((method) -> !method.getModifiers().contains(JavaModifier.FINAL))
						.orElse(false);
					boolean ok = silent || type.getFields().stream().noneMatch(ArchitectureRules::mayBeSecret);
					events.add(new SimpleConditionEvent(type, ok, type.getName() + ".toString() tells all"));
				}
			})
			.allowEmptyShould(true);
	}

	/** What nodes and pools call tokens are marks of values. */
	private static boolean mayBeSecret(JavaField field) {
		boolean text = field.getRawType().getPackageName().matches("java\\.(lang|util)");
		boolean marks = field.getOwner().getPackageName().matches(".*\\.(cache|storage)(\\..*)?");
		return text && field.getName().matches(marks ? "password|secret|urls?" : "password|secret|urls?|token");
	}

	private ArchRule valuesAreImmutable() {
		return classes().that()
			.resideInAnyPackage(in(Rooms.PURE))
			.and()
			.areNotInterfaces()
			.and()
			.areRecords()
			.or()
			.resideInAnyPackage(in(Rooms.PURE))
			.and()
			.arePublic()
			.and()
			.areTopLevelClasses()
			.should()
			.haveOnlyFinalFields()
			.allowEmptyShould(true);
	}

	private ArchRule autoConfigurations() {
		return classes().that()
			.areAnnotatedWith(AutoConfiguration.class)
			.should()
			.bePublic()
			.andShould()
			.haveModifier(JavaModifier.FINAL)
			.andShould()
			.haveSimpleNameEndingWith("AutoConfiguration")
			.andShould()
			.resideInAPackage(WIRING)
			.andShould(beListedInImports())
			.allowEmptyShould(true);
	}

	private ArchRule beanMethods() {
		return methods().that()
			.areAnnotatedWith(Bean.class)
			.should()
			.notBePublic()
			.andShould()
			.notBeAnnotatedWith(ConditionalOnClass.class)
			.allowEmptyShould(true);
	}

	private ArchRule packagesAreNullMarked() {
		return all(packages()).should(new ArchCondition<>("be @NullMarked") {
			@Override
			public void check(JavaPackage marked, ConditionEvents events) {
				boolean ok = marked.isAnnotatedWith(NullMarked.class);
				events.add(new SimpleConditionEvent(marked, ok,
						marked.getName() + (ok ? " is" : " is not") + " @NullMarked"));
			}
		}).allowEmptyShould(true);
	}

	private static ClassesTransformer<JavaPackage> packages() {
		return new AbstractClassesTransformer<>("packages with classes") {
			@Override
			public Iterable<JavaPackage> doTransform(JavaClasses classes) {
				return classes.stream().map(JavaClass::getPackage).collect(Collectors.toCollection(LinkedHashSet::new));
			}
		};
	}

	private static ArchCondition<JavaClass> beListedInImports() {
		Set<String> listed = lines("/META-INF/spring/org.springframework.boot.autoconfigure.AutoConfiguration.imports");
		return new ArchCondition<>("be listed in AutoConfiguration.imports") {
			@Override
			public void check(JavaClass type, ConditionEvents events) {
				events.add(new SimpleConditionEvent(type, listed.contains(type.getName()),
						type.getName() + " in AutoConfiguration.imports"));
			}
		};
	}

	private static Set<String> lines(String resource) {
		try (InputStream in = ArchitectureRules.class.getResourceAsStream(resource)) {
			return (in != null)
					? new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().collect(Collectors.toSet())
					: Set.of();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}

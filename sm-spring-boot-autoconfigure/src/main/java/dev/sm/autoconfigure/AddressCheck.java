package dev.sm.autoconfigure;

import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationException;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.ownership.HandoffSupport;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.routing.ShardKeys;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.context.ApplicationContext;
import org.springframework.util.StringUtils;

/**
 * Check that requests and state can reach this instance. It compares its address with
 * those of the running instances, before it takes a shard.
 */
final class AddressCheck {

	private static final Logger logger = LoggerFactory.getLogger(AddressCheck.class);

	private static final String ADDRESS = "sm.participant.address";

	private static final String ADVICE = "Start its web server, set its '" + ADDRESS + "' if it is a WAR, "
			+ "or set 'sm.participant.enabled=false' there, so that it owns no shards and runs no jobs.";

	private static final Duration READ_TIMEOUT = Duration.ofSeconds(3);

	private static final long POLL_MILLIS = 200;

	private final SmProperties properties;

	private final ShardingRuntime runtime;

	private final Set<String> routed;

	AddressCheck(SmProperties properties, ShardingRuntime runtime, ApplicationContext context) {
		this.properties = properties;
		this.runtime = runtime;
		this.routed = new HashSet<>(context.getBean(ShardKeys.class).services());
		String own = properties.determineService(context.getEnvironment());
		properties.routing()
			.forward()
			.routes()
			.values()
			.forEach((route) -> this.routed.add(route.service().isEmpty() ? own : route.service()));
	}

	void check(@Nullable URI address) {
		try {
			for (String service : this.runtime.services()) {
				if (!this.properties.participant().enabled() || !this.runtime.mayOwn(service)) {
					continue;
				}
				if (this.routed.contains(service)) {
					checkPresent(service, address);
				}
				if (address != null && StringUtils.hasText(this.properties.participant().address())) {
					awaitUnused(service, address);
				}
			}
		}
		catch (CoordinationException | CorruptDocumentException ex) {
			// the start goes on to wait for the store, and explains its failure
			logger.info("Could not compare the addresses of the instances: {}", ex.getMessage());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	private void checkPresent(String service, @Nullable URI address) {
		if (address != null) {
			findOther(service, (other) -> other.address() == null)
				.ifPresent((id) -> logger.warn("{} {}", unreachable(id, service), ADVICE));
		}
		else if (findOther(service, (other) -> other.address() != null).isPresent()) {
			throw new InvalidPropertyException(ADDRESS, unreachable(this.runtime.participantId(), service), ADVICE);
		}
	}

	private static String unreachable(String id, String service) {
		return "The instance '" + id
				+ "' has no address, so other instances cannot forward requests for its shards of the service '"
				+ service + "'.";
	}

	/** The other instance may be this one before a crash. Then its session expires. */
	private void awaitUnused(String service, URI address) throws InterruptedException {
		Predicate<Registration> conflicts = (other) -> address.toString().equals(other.address())
				&& (this.routed.contains(service) || other.handoff().keeps() != HandoffSupport.Keeps.NOTHING);
		// a session lasts twice its TTL after a failover of the store
		long deadline = System.nanoTime() + this.properties.coordination().sessionTtl().toNanos() * 5 / 2;
		Optional<String> other = findOther(service, conflicts);
		other.ifPresent(
				(id) -> logger.info("Waiting until the session of '{}' expires, which also uses {}", id, address));
		while (other.isPresent()) {
			if (System.nanoTime() - deadline >= 0) {
				throw new InvalidPropertyException(ADDRESS, "The running instance '" + other
					.get() + "' already uses the address " + address + ".", "Set '" + ADDRESS
							+ "' to an address that reaches only this instance, not to a load balancer. Or remove it to use the address of the web server.");
			}
			TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
			other = findOther(service, conflicts);
		}
	}

	private Optional<String> findOther(String service, Predicate<Registration> matches) {
		ServiceKeys keys = ServiceKeys.of(this.runtime.prefix(), service);
		return BlockingStore.of(this.runtime.store(), READ_TIMEOUT, CoordinationException::new)
			.list(keys.participants())
			.entries()
			.stream()
			.filter((entry) -> matches.test(Registration.decode(entry.value())))
			.map((entry) -> keys.path(entry.key()).name())
			.filter((id) -> !id.equals(this.runtime.participantId()))
			.findFirst();
	}

}

package dev.sm.internal.state;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

import dev.sm.internal.ownership.PlannedDrop;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trials in which the next owner of a shard reads a handler's value before the owner lets
 * go of it, because it may run another release. Thread-safe.
 */
public final class ValueTrials {

	/** The kind of the request. */
	static final String TRIAL = "trial";

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	/** Requests for the shard wait meanwhile. */
	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private static final int MAX_SESSIONS = 1000;

	private final ShardStates states;

	private final StateClient client;

	private final Map<String, Consumer<byte[]>> readers = new ConcurrentHashMap<>();

	/** What the instances that prepared shards have published, by their sessions. */
	private final Map<String, String> sources = Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true) {

		@Override
		protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
			return size() > MAX_SESSIONS;
		}

	});

	/** The sessions that prepared shards since their last trials. */
	private final Map<List<String>, String> preparing = new ConcurrentHashMap<>();

	ValueTrials(ShardStates states, StateClient client) {
		this.states = states;
		this.client = client;
	}

	/**
	 * Starts to read the values of a service for their owners.
	 * @param reader throws {@link IllegalArgumentException} if it cannot read one
	 */
	public void readWith(String service, Consumer<byte[]> reader) {
		this.readers.put(service, reader);
	}

	/** Notes that another instance prepares a shard, and where it responds. */
	void preparedBy(String service, String shardId, String session, String published) {
		if (this.readers.containsKey(service)) {
			this.sources.put(session, published);
			this.preparing.put(List.of(service, shardId), session);
		}
	}

	/**
	 * Lets the next owner read a value.
	 * @return why it cannot, or {@code null} if it can or does not respond
	 */
	public @Nullable String objection(Shard shard, PlannedDrop drop, byte[] value) {
		String latest = this.preparing.remove(List.of(shard.service(), shard.id()));
		String session = (drop.nextSession() != null) ? drop.nextSession() : latest;
		String published = (session != null) ? this.sources.get(session) : null;
		if (published == null) {
			return null;
		}
		String[] source = published.split(" ", 2);
		StateBuffer offered = new StateBuffer();
		try {
			offered.write(value);
			String request = TRIAL + "\n" + shard.service() + "\n"
					+ new String(this.states.offer(shard, offered), StandardCharsets.UTF_8);
			String response = this.client.exchange(URI.create(source[0]), new StateSecret(source[1]), request, TIMEOUT);
			return (response.startsWith(request) && response.length() > request.length())
					? "the next owner at " + source[0] + " refuses it, because " + response.substring(request.length())
					: null;
		}
		catch (IOException ex) {
			logger.info("Shard '{}' moves although its next owner has not tried to read its state: {}", shard.id(),
					ex.toString());
			return null;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return null;
		}
		finally {
			this.states.withdraw(offered);
		}
	}

	/** Reads a value for its owner. Returns why that fails, or an empty text. */
	String read(String service, String encodedReference) {
		Consumer<byte[]> reader = this.readers.get(service);
		StateReference reference = StateReference.decode(encodedReference.getBytes(StandardCharsets.UTF_8));
		StateBuffer value = new StateBuffer();
		try {
			while (value.length() < reference.length()) {
				if (reader == null || !this.client.read(reference, value)) {
					return "";
				}
			}
			if (reader != null) {
				reader.accept(value.open(0).readAllBytes());
			}
		}
		catch (IllegalArgumentException ex) {
			return String.valueOf(ex.getMessage());
		}
		catch (IOException ex) {
			logger.debug("Could not download a state for a trial", ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		finally {
			value.delete();
		}
		return "";
	}

}

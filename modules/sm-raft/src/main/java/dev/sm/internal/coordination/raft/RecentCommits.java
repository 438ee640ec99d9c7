package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

import org.jspecify.annotations.Nullable;

/**
 * Results of recent commits, so that a commit takes effect only once even if it is sent
 * to several leaders. Each commit also says which results its sender no longer needs. A
 * sender without requests for long is removed. See Ongaro's dissertation, 6.3. Not
 * thread-safe.
 */
final class RecentCommits {

	/**
	 * The time after which a silent sender is removed, far longer than any request may
	 * take.
	 */
	private static final Duration CLIENT_EXPIRY = Duration.ofMinutes(10);

	private final TreeMap<Long, Client> clients = new TreeMap<>();

	/**
	 * Returns the known result of a repeated commit.
	 * @return the result, or {@code null} if the commit is new and must take effect
	 */
	@Nullable CommandResult known(RaftCommand.Commit commit, long revision) {
		Client client = this.clients.get(commit.client());
		if (client == null) {
			return null;
		}
		if (commit.number() < client.floor) {
			return CommandResult.refused("its sender no longer waits for it", revision);
		}
		return client.outcomes.get(commit.number());
	}

	void remember(RaftCommand.Commit commit, CommandResult outcome, long nowNanos) {
		Client client = this.clients.get(commit.client());
		if (client == null) {
			this.clients.values().removeIf((other) -> nowNanos - other.lastSeenAtNanos > CLIENT_EXPIRY.toNanos());
			client = new Client();
			this.clients.put(commit.client(), client);
		}
		client.lastSeenAtNanos = nowNanos;
		client.outcomes.put(commit.number(), outcome);
		client.floor = Math.max(client.floor, commit.floor());
		client.outcomes.headMap(client.floor).clear();
	}

	void write(Encoder out) throws IOException {
		out.number(this.clients.size());
		for (Map.Entry<Long, Client> entry : this.clients.entrySet()) {
			Client client = entry.getValue();
			out.number(entry.getKey())
				.number(client.floor)
				.number(client.lastSeenAtNanos)
				.number(client.outcomes.size());
			for (Map.Entry<Long, CommandResult> outcome : client.outcomes.entrySet()) {
				Codec.write(out.number(outcome.getKey()), outcome.getValue());
			}
		}
	}

	static RecentCommits read(Decoder in) throws IOException {
		RecentCommits recent = new RecentCommits();
		for (int i = in.count(Integer.MAX_VALUE); i > 0; i--) {
			Client client = new Client();
			recent.clients.put(in.number(), client);
			client.floor = in.number();
			client.lastSeenAtNanos = in.number();
			for (int j = in.count(Integer.MAX_VALUE); j > 0; j--) {
				client.outcomes.put(in.number(), Codec.readOutcome(in));
			}
		}
		return recent;
	}

	/** Results for one sender. */
	private static final class Client {

		private final TreeMap<Long, CommandResult> outcomes = new TreeMap<>();

		private long floor;

		private long lastSeenAtNanos;

	}

}

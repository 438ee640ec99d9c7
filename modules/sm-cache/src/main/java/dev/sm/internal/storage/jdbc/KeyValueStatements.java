package dev.sm.internal.storage.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.NodeErrors;
import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.KeyValue;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.TimeToLive;
import dev.sm.storage.ValueWithTtl;
import org.jspecify.annotations.Nullable;

/**
 * Executes the commands on keys and values, inside the transaction that
 * {@link JdbcCommands} manages. It leaves the commands of migrations to
 * {@link MigrationSteps}.
 */
final class KeyValueStatements implements NodeCommand.Visitor<Object, SQLException> {

	private static final String READ_FENCE = "select epoch from sm_fence where scope = ? %s";

	private static final String INSERT_FENCE = "insert into sm_fence (scope, epoch) values (?, ?)";

	private static final String UPDATE_FENCE = "update sm_fence set epoch = ? where scope = ?";

	private final JdbcSession session;

	private final String node;

	private final Entries entries;

	private final Entries.@Nullable Row pinnedRow;

	/**
	 * @param pinnedRow the row of the command's only key, if the caller has found it
	 * alive. It then counts as alive even if it expires meanwhile, so no command creates
	 * the key anew on a node that it is leaving
	 */
	KeyValueStatements(JdbcSession session, String node, Entries.@Nullable Row pinnedRow) {
		this.session = session;
		this.node = node;
		this.entries = new Entries(session, node);
		this.pinnedRow = pinnedRow;
	}

	/** Raises a command's fence, if it has one, and then executes the command. */
	Object execute(NodeCommand<?> command) throws SQLException {
		Fence fence = command.fence();
		if (fence != null && !raise(fence)) {
			throw new FencedOffException(this.node, fence);
		}
		return command.accept(this);
	}

	@Override
	public Object get(NodeCommand.Get get) throws SQLException {
		// Only a step of a migration gets here, with one key. JdbcCommands answers all
		// other gets itself.
		List<byte @Nullable []> values = new ArrayList<>();
		for (byte[] key : get.keys()) {
			Entries.Row row = row(key, false);
			values.add((row != null && row.live()) ? row.value() : null);
		}
		return values;
	}

	@Override
	public Object getWithTtl(NodeCommand.GetWithTtl get) throws SQLException {
		Entries.Row row = row(get.key(), false);
		return (row != null && row.live()) ? new ValueWithTtl(row.value(), row.remainingMillis()) : ValueWithTtl.ABSENT;
	}

	@Override
	public Object put(NodeCommand.Put put) throws SQLException {
		this.entries.put(put.entries(), millis(put.ttl()));
		return true;
	}

	@Override
	public Object putIfAbsent(NodeCommand.PutIfAbsent put) throws SQLException {
		Entries.Row row = row(put.entry().key(), true);
		if (row != null && row.live()) {
			return false;
		}
		this.entries.create(put.entry().key(), put.entry().value(), millis(put.ttl()), row);
		return true;
	}

	@Override
	public Object delete(NodeCommand.Delete delete) throws SQLException {
		return (this.pinnedRow != null) ? this.entries.delete(delete.keys()) : this.entries.deleteLive(delete.keys());
	}

	@Override
	public Object increment(NodeCommand.Increment increment) throws SQLException {
		Entries.Row row = row(increment.key(), true);
		byte[] present = (row != null && row.live()) ? row.value() : null;
		long sum = DecimalNumbers.add(this.node, present, increment.delta());
		if (present != null) {
			this.entries.replace(increment.key(), DecimalNumbers.encode(sum));
		}
		else {
			this.entries.create(increment.key(), DecimalNumbers.encode(sum), millis(increment.ttl()), row);
		}
		return sum;
	}

	@Override
	public Object expire(NodeCommand.Expire expire) throws SQLException {
		return this.entries.expire(expire.key(), TimeToLive.toMillis(expire.ttl()), this.pinnedRow != null);
	}

	@Override
	public Object replace(NodeCommand.Replace replace) throws SQLException {
		Entries.Row row = row(replace.key(), true);
		if (row == null || !row.live() || !Arrays.equals(row.value(), replace.expected())) {
			return false;
		}
		byte[] value = replace.value();
		if (value != null) {
			this.entries.put(List.of(new KeyValue(replace.key(), value)), millis(replace.ttl()));
		}
		else {
			this.entries.delete(replace.keys());
		}
		return true;
	}

	@Override
	public Object multiGetWithTtl(NodeCommand.MultiGetWithTtl get) {
		throw NodeErrors.unsupported(this.node, get);
	}

	@Override
	public Object raiseFence(NodeCommand.RaiseFence raise) {
		// execute() has already raised the fence
		return true;
	}

	@Override
	public Object scan(NodeCommand.Scan scan) throws SQLException {
		return new TableScans(this.session, this.node).scan(scan);
	}

	@Override
	public Object ping(NodeCommand.Ping ping) {
		return true;
	}

	@Override
	public Object resp(NodeCommand.Resp resp) {
		throw NodeErrors.unsupported(this.node, resp);
	}

	@Override
	public Object migration(MigrationCommand<?> command) throws SQLException {
		return command.accept(new MigrationSteps(this.session, this.node, this));
	}

	private Entries.@Nullable Row row(byte[] key, boolean lock) throws SQLException {
		return (this.pinnedRow != null) ? this.pinnedRow : this.entries.find(key, lock);
	}

	/**
	 * Raises the stored epoch of a fence, and locks it until the commit. A plain read
	 * first decides between a shared and an exclusive lock, because two transactions that
	 * both upgrade a shared lock would deadlock.
	 * @return false if the node has seen a higher epoch
	 */
	boolean raise(Fence fence) throws SQLException {
		Long seen = readEpoch(fence, "");
		if (seen == null) {
			this.session.update(INSERT_FENCE, fence.scope(), fence.epoch());
			return true;
		}
		if (seen < fence.epoch()) {
			seen = readEpoch(fence, "for update");
			if (seen != null && seen < fence.epoch()) {
				this.session.update(UPDATE_FENCE, fence.epoch(), fence.scope());
			}
		}
		else {
			seen = readEpoch(fence, this.session.dialect().forShare());
		}
		return seen != null && seen <= fence.epoch();
	}

	private @Nullable Long readEpoch(Fence fence, String lock) throws SQLException {
		List<Long> found = this.session.query(READ_FENCE.formatted(lock), (row) -> row.getLong(1), fence.scope());
		return found.isEmpty() ? null : found.get(0);
	}

	private static @Nullable Long millis(@Nullable Duration ttl) {
		return (ttl != null) ? TimeToLive.toMillis(ttl) : null;
	}

}

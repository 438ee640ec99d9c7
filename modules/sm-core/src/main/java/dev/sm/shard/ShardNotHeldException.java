package dev.sm.shard;

/**
 * Thrown when this instance does not own a shard, or no longer owns it.
 */
@SuppressWarnings("serial")
public class ShardNotHeldException extends IllegalStateException {

	private final String service;

	private final String shardId;

	private final long epoch;

	/**
	 * Creates an exception.
	 * @param service the name of the service
	 * @param shardId the shard
	 * @param epoch the epoch at which the shard is not held; 0 if there is none
	 */
	public ShardNotHeldException(String service, String shardId, long epoch) {
		this(service, shardId, epoch, (epoch != 0) ? " at epoch " + epoch : "");
	}

	/**
	 * Creates an exception without an epoch.
	 * @param service the name of the service
	 * @param shardId the shard
	 * @param advice what the caller can do
	 */
	public ShardNotHeldException(String service, String shardId, String advice) {
		this(service, shardId, 0, ". " + advice);
	}

	private ShardNotHeldException(String service, String shardId, long epoch, String suffix) {
		super("shard '" + shardId + "' of service '" + service + "' is not held here" + suffix);
		this.service = service;
		this.shardId = shardId;
		this.epoch = epoch;
	}

	public String getService() {
		return this.service;
	}

	public String getShardId() {
		return this.shardId;
	}

	public long getEpoch() {
		return this.epoch;
	}

}

package dev.sm.internal.cache;

/**
 * What a caller asked a pool to do. Several operations can send the same command to a
 * node, and still differ in which nodes may execute it.
 */
public enum PoolOperation {

	GET("get"), MULTI_GET("multiGet"), SET("set"), MULTI_SET("multiSet"), SET_IF_ABSENT("setIfAbsent"),
	DELETE("delete"), MULTI_DELETE("multiDelete"), INCREMENT("increment"), EXPIRE("expire"), GET_OR_LOAD("getOrLoad"),
	READ_LEASE("readLease"), SCAN("scan"), EXECUTE("execute"), PING("ping"), REPAIR("repair");

	private final String label;

	PoolOperation(String label) {
		this.label = label;
	}

	/** The name in meters and messages. */
	public String label() {
		return this.label;
	}

	/** Whether a read replica, which may lag behind its primary, can serve it. */
	public boolean toleratesStaleReads() {
		return this == GET || this == MULTI_GET;
	}

	/** Whether it goes to one given node, which no other node can replace. */
	public boolean addressesOneNode() {
		return this == PING || this == SCAN;
	}

}

package dev.sm.autoconfigure.properties;

/** Type of the coordination store. */
public enum CoordinationType {

	/** Inside this JVM. */
	LOCAL,

	/** The relational database of the application. */
	JDBC,

	/** The Redis of the application. */
	REDIS,

	/** An embedded Raft group. */
	RAFT,

	/** An etcd cluster. */
	ETCD,

	/** A Consul agent. */
	CONSUL

}

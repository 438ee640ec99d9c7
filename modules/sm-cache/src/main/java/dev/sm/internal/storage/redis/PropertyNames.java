package dev.sm.internal.storage.redis;

/**
 * The names of the properties that configure a node, quoted for error messages.
 *
 * @param address the property with host and port
 * @param bundle the property with the SSL bundle
 * @param enableTls the advice on how to turn TLS on
 * @param disableTls the advice on how to turn TLS off
 */
record PropertyNames(String address, String username, String password, String database, String bundle, String enableTls,
		String disableTls) {

	/** Returns the names for a node with settings of its own. */
	static PropertyNames ofNode(String id, boolean sentinels) {
		String node = "'sm.cache.pools.*.nodes." + id + ".";
		String url = node + "url'";
		String password = node + "password'" + (sentinels ? ", or for its sentinels sentinelPassword in " + url : "");
		return new PropertyNames(url, node + "username'", password, "the number at the end of " + url,
				node + "ssl.bundle'", url + " must begin with rediss://", url + " must begin with redis://");
	}

	/** Returns the names for the Redis server that Spring Boot is configured with. */
	static PropertyNames ofSpring() {
		String redis = "'spring.data.redis.";
		String tls = redis + "ssl.enabled' must be ";
		String url = " (or " + redis + "url' begin with ";
		return new PropertyNames("'spring.data.redis'", redis + "username'", redis + "password'", redis + "database'",
				redis + "ssl.bundle'", tls + "true" + url + "rediss://)", tls + "false" + url + "redis://)");
	}

	@Override
	public String toString() {
		return "PropertyNames[address=" + this.address + "]";
	}

}

package dev.sm.autoconfigure;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/**
 * Connection details of one node. A bean of this type replaces the {@code url},
 * {@code username}, {@code password}, {@code ssl} and {@code read-from} properties of
 * that node, so that a container can be a node. Weight, label and index still come from
 * the properties. There can be one bean for each node. If a pool has no nodes in the
 * configuration, the beans define them.
 * <p>
 * The methods are called once, when pools are created.
 */
public interface NodeConnectionDetails extends ConnectionDetails {

	/**
	 * Returns the pool of the node.
	 * @return the pool's name, or {@code null} for the pool that an unqualified injection
	 * gets: {@code default}, or the only one
	 */
	default @Nullable String getPool() {
		return null;
	}

	/**
	 * Returns the id of the node.
	 * @return the node's id in its pool, or {@code null} for the only one in the
	 * configuration that is a Redis server or has no URL
	 */
	default @Nullable String getNode() {
		return null;
	}

	/**
	 * Returns the URL of the node.
	 * @return a URL as in the configuration, such as {@code redis://localhost:6379}
	 */
	String getUrl();

	/**
	 * Returns the user name.
	 * @return the user name, or {@code null} for that of the URL, or none
	 */
	default @Nullable String getUsername() {
		return null;
	}

	/**
	 * Returns the password.
	 * @return the password, or {@code null} for that of the URL, or none
	 */
	default @Nullable String getPassword() {
		return null;
	}

	/**
	 * Returns the SSL bundle. The URL decides whether TLS is used.
	 * @return the bundle, or {@code null} for the JVM's trust store
	 */
	default @Nullable SslBundle getSslBundle() {
		return null;
	}

	/**
	 * Creates the details of a node without credentials in the pool that an unqualified
	 * injection gets.
	 * @param node the node's id
	 * @param url its URL
	 * @return the details
	 */
	static NodeConnectionDetails of(String node, String url) {
		return new NodeConnectionDetails() {

			@Override
			public String getNode() {
				return node;
			}

			@Override
			public String getUrl() {
				return url;
			}

		};
	}

}

package dev.sm.autoconfigure;

import java.net.URI;
import java.util.List;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/**
 * Connection details of etcd for coordination. A bean of this type replaces all
 * properties below {@code sm.coordination.etcd}, and selects etcd unless
 * {@code sm.coordination.type} selects another store. Several beans describe members of
 * one cluster: their endpoints are joined, and all other values come from the first one.
 * <p>
 * The methods are called once, when the store is created.
 */
public interface EtcdConnectionDetails extends ConnectionDetails {

	/**
	 * Returns the endpoints.
	 * @return URLs with scheme {@code http} or {@code https}, host and port; at least one
	 */
	List<URI> getEndpoints();

	/**
	 * Returns the user name.
	 * @return the user name, or {@code null} for none
	 */
	default @Nullable String getUsername() {
		return null;
	}

	/**
	 * Returns the password.
	 * @return the password, or {@code null} for none
	 */
	default @Nullable String getPassword() {
		return null;
	}

	/**
	 * Returns the SSL bundle for endpoints with scheme {@code https}.
	 * @return the bundle, or {@code null} for the JVM's trust store
	 */
	default @Nullable SslBundle getSslBundle() {
		return null;
	}

}

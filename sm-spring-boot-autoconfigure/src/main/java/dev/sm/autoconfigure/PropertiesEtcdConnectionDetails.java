package dev.sm.autoconfigure;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;

import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.StringUtils;

/** Connection details of etcd from properties. */
final class PropertiesEtcdConnectionDetails implements EtcdConnectionDetails {

	private final CoordinationProperties.Etcd properties;

	private final @Nullable SslBundles sslBundles;

	PropertiesEtcdConnectionDetails(CoordinationProperties.Etcd properties, @Nullable SslBundles sslBundles) {
		this.properties = properties;
		this.sslBundles = sslBundles;
	}

	@Override
	public List<URI> getEndpoints() {
		if (this.properties.endpoints().stream().allMatch(String::isBlank)) {
			throw new StartFailureException("'sm.coordination.etcd.endpoints' is empty.",
					"Set it to URLs such as 'http://localhost:2379'. To run one instance without etcd, set 'sm.coordination.type' to local.");
		}
		return this.properties.endpoints().stream().map(PropertiesEtcdConnectionDetails::uri).toList();
	}

	private static URI uri(String endpoint) {
		try {
			return new URI(endpoint.trim());
		}
		catch (URISyntaxException ex) {
			throw new StartFailureException(
					"An endpoint in 'sm.coordination.etcd.endpoints' is not a URL (" + ex.getReason() + ").",
					"Set 'sm.coordination.etcd.endpoints' to URLs such as 'http://localhost:2379'.");
		}
	}

	@Override
	public @Nullable String getUsername() {
		return text(this.properties.username());
	}

	@Override
	public @Nullable String getPassword() {
		return text(this.properties.password());
	}

	@Override
	public @Nullable SslBundle getSslBundle() {
		String bundle = this.properties.ssl().bundle();
		if (!StringUtils.hasText(bundle)) {
			return null;
		}
		String key = "sm.coordination.etcd.ssl.bundle";
		SslBundles bundles = PropertyChecks.requireBundle(key, bundle, this.sslBundles);
		if (getEndpoints().stream().noneMatch((endpoint) -> "https".equals(endpoint.getScheme()))) {
			throw new StartFailureException("'" + key + "' is set, but the endpoints do not use TLS.",
					"Begin them with 'https', or remove '" + key + "'.");
		}
		return bundles.getBundle(bundle);
	}

	private static @Nullable String text(@Nullable String value) {
		return StringUtils.hasText(value) ? value : null;
	}

}

package dev.sm.autoconfigure;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;

import javax.net.ssl.SSLContext;

import dev.sm.internal.coordination.consul.ConsulCoordinationStore.Settings;
import dev.sm.internal.coordination.consul.ConsulToken;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.cloud.consul.ConsulAutoConfiguration;
import org.springframework.cloud.consul.ConsulProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Factory for the connection settings of Consul, from the properties of Spring Cloud
 * Consul.
 */
final class ConsulSettings {

	private static final String TLS = ConsulProperties.PREFIX + ".tls";

	private ConsulSettings() {
	}

	/** Prefers the bean, which the application may define or change in code. */
	static Settings of(ApplicationContext context, String prefix, Duration requestTimeout) {
		Environment environment = context.getEnvironment();
		ConsulProperties consul = context.getBeanProvider(ConsulProperties.class)
			.getIfUnique(() -> Binder.get(environment).bindOrCreate(ConsulProperties.PREFIX, ConsulProperties.class));
		try {
			return new Settings(URI.create(ConsulAutoConfiguration.createConsulClientBaseUrl(consul)),
					ConsulToken.of(environment), ssl(consul.getTls()), prefix, requestTimeout);
		}
		catch (IllegalArgumentException ex) {
			throw new StartFailureException(StartFailureException.sentence(ex),
					"Correct 'spring.cloud.consul.host', '.port', '.scheme' and '.path'.");
		}
	}

	/** Creates the TLS context from the same properties as Spring Cloud Consul. */
	private static @Nullable SSLContext ssl(ConsulProperties.@Nullable TLSConfig tls) {
		if (tls == null) {
			return null;
		}
		try {
			KeyStore own = (tls.getCertificatePath() != null) ? load(String.valueOf(tls.getKeyStoreInstanceType()),
					tls.getCertificatePath(), tls.getCertificatePassword()) : null;
			KeyStore trusted = (tls.getKeyStorePath() != null)
					? load("JKS", tls.getKeyStorePath(), tls.getKeyStorePassword()) : null;
			return SslBundle.of(SslStoreBundle.of(own, tls.getKeyStorePassword(), trusted)).createSslContext();
		}
		catch (IOException | GeneralSecurityException | IllegalStateException ex) {
			throw new StartFailureException(
					"Cannot read the keys and certificates of '" + TLS + "' (" + ex.getMessage() + ").",
					"Correct the paths, types and passwords below '" + TLS + "'.");
		}
	}

	private static KeyStore load(String type, String path, @Nullable String password)
			throws IOException, GeneralSecurityException {
		KeyStore store = KeyStore.getInstance(type);
		try (InputStream in = Files.newInputStream(Path.of(path))) {
			store.load(in, (password != null) ? password.toCharArray() : null);
		}
		return store;
	}

}

package dev.sm.internal.routing.forward;

import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.util.Optional;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;

/**
 * TLS context for connections to other instances. Each new connection uses the bundle as
 * it was last loaded, with its protocols and ciphers. The context that a bundle creates
 * does neither, and an HTTP client keeps its context. Thread-safe.
 */
public final class BundleContext extends SSLContextSpi {

	private final SslBundles bundles;

	private final String name;

	private SslBundle bundle;

	private SSLContext context;

	private BundleContext(SslBundles bundles, String name) {
		this.bundles = bundles;
		this.name = name;
		this.bundle = bundles.getBundle(name);
		this.context = this.bundle.createSslContext();
	}

	/** Creates the context for a bundle that exists. */
	public static SSLContext of(SslBundles bundles, String name) {
		BundleContext current = new BundleContext(bundles, name);
		return new SSLContext(current, current.context().getProvider(), current.context().getProtocol()) {
		};
	}

	private synchronized SSLContext context() {
		SslBundle latest = this.bundles.getBundle(this.name);
		if (!latest.equals(this.bundle)) {
			this.context = latest.createSslContext();
			this.bundle = latest;
		}
		return this.context;
	}

	private synchronized SSLParameters withOptions(SSLParameters parameters) {
		Optional.ofNullable(this.bundle.getOptions().getEnabledProtocols()).ifPresent(parameters::setProtocols);
		Optional.ofNullable(this.bundle.getOptions().getCiphers()).ifPresent(parameters::setCipherSuites);
		return parameters;
	}

	private SSLEngine withOptions(SSLEngine engine) {
		engine.setSSLParameters(withOptions(engine.getSSLParameters()));
		return engine;
	}

	@Override
	protected SSLEngine engineCreateSSLEngine() {
		return withOptions(context().createSSLEngine());
	}

	@Override
	protected SSLEngine engineCreateSSLEngine(String host, int port) {
		return withOptions(context().createSSLEngine(host, port));
	}

	@Override
	protected SSLParameters engineGetDefaultSSLParameters() {
		return withOptions(context().getDefaultSSLParameters());
	}

	@Override
	protected SSLSocketFactory engineGetSocketFactory() {
		return context().getSocketFactory();
	}

	@Override
	protected SSLServerSocketFactory engineGetServerSocketFactory() {
		return context().getServerSocketFactory();
	}

	@Override
	protected SSLSessionContext engineGetServerSessionContext() {
		return context().getServerSessionContext();
	}

	@Override
	protected SSLSessionContext engineGetClientSessionContext() {
		return context().getClientSessionContext();
	}

	@Override
	protected void engineInit(KeyManager @Nullable [] keys, TrustManager @Nullable [] trust,
			@Nullable SecureRandom random) throws KeyManagementException {
		throw new KeyManagementException("the SSL bundle '" + this.name + "' initializes this context");
	}

}

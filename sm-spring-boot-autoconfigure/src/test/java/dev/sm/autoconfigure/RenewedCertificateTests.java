package dev.sm.autoconfigure;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.ShardedTemplate;
import dev.sm.coordination.CoordinationStore;
import dev.sm.fixture.Ports;
import dev.sm.fixture.Programs;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.fixture.SelfSignedCertificate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.awaitility.Awaitility.await;

/**
 * Each client begins with a certificate that its server refuses, and gets through once
 * its SSL bundle has a valid one.
 */
@Tag("full")
class RenewedCertificateTests {

	@TempDir
	private Path directory;

	@ParameterizedTest
	@ValueSource(strings = { "sm.cache.pools.default.nodes.n1", "spring.data.redis" })
	void redisNodeUsesTheRenewedCertificate(String prefix) throws Exception {
		SelfSignedCertificate valid = certificate("valid");
		DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry("tls", bundle(certificate("refused"), valid));
		int port = Ports.free();
		try (RedisServerFixture server = redis(port, valid)) {
			assertThat(server.execute("PING")).contains("PONG");
			runner(bundles).withPropertyValues(prefix + ".url=rediss://127.0.0.1:" + port, prefix + ".ssl.bundle=tls")
				.run((context) -> {
					ShardedTemplate cache = context.getBean(ShardedTemplate.class);
					assertRecovers(() -> cache.set("tea", "green"), bundles, valid);
				});
		}
	}

	@Test
	void redisStoreUsesTheRenewedCertificate() throws Exception {
		SelfSignedCertificate valid = certificate("valid");
		DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry("tls", bundle(certificate("refused"), valid));
		int port = Ports.free();
		try (RedisServerFixture server = redis(port, valid)) {
			assertThat(server.execute("PING")).contains("PONG");
			assertStoreRecovers(storeRunner(bundles, RedisCoordinationConfiguration.class).withPropertyValues(
					"sm.coordination.type=redis", "spring.data.redis.url=rediss://127.0.0.1:" + port,
					"spring.data.redis.ssl.bundle=tls"), bundles, valid);
		}
	}

	@Test
	void etcdStoreUsesTheRenewedCertificate() throws Exception {
		SelfSignedCertificate valid = certificate("valid");
		DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry("tls", bundle(certificate("refused"), valid));
		String url = "https://127.0.0.1:" + Ports.free();
		String file = valid.certificateFile().toString();
		Process etcd = new ProcessBuilder(Programs.require("etcd"), "--data-dir",
				this.directory.resolve("etcd").toString(), "--listen-client-urls", url, "--advertise-client-urls", url,
				"--listen-peer-urls", "http://127.0.0.1:" + Ports.free(), "--cert-file", file, "--key-file",
				valid.keyFile().toString(), "--client-cert-auth", "--trusted-ca-file", file)
			.redirectErrorStream(true)
			.redirectOutput(this.directory.resolve("etcd.log").toFile())
			.start();
		try {
			assertStoreRecovers(
					storeRunner(bundles, EtcdCoordinationConfiguration.class).withPropertyValues(
							"sm.coordination.etcd.endpoints=" + url, "sm.coordination.etcd.ssl.bundle=tls"),
					bundles, valid);
		}
		finally {
			etcd.destroyForcibly().onExit().join();
		}
	}

	private static void assertStoreRecovers(ApplicationContextRunner runner, DefaultSslBundleRegistry bundles,
			SelfSignedCertificate valid) throws Exception {
		runner.run((context) -> {
			CoordinationStore store = context.getBean(CoordinationStore.class);
			assertRecovers(() -> store.get("/sm/key").toCompletableFuture().join(), bundles, valid);
		});
	}

	/**
	 * Creates only the store, because a whole application would wait for it to respond.
	 */
	private static ApplicationContextRunner storeRunner(SslBundles bundles, Class<?> store) {
		return new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withUserConfiguration(Properties.class, store)
			.withBean(SslBundles.class, () -> bundles);
	}

	private static void assertRecovers(Runnable request, DefaultSslBundleRegistry bundles, SelfSignedCertificate valid)
			throws Exception {
		assertThatRuntimeException().isThrownBy(request::run);
		bundles.updateBundle("tls", bundle(valid, valid));
		await().atMost(Duration.ofSeconds(60)).ignoreExceptions().untilAsserted(request::run);
	}

	private static ApplicationContextRunner runner(SslBundles bundles) {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, SmAutoConfiguration.class))
			.withBean(SslBundles.class, () -> bundles);
	}

	private static RedisServerFixture redis(int port, SelfSignedCertificate certificate) throws Exception {
		String file = certificate.certificateFile().toString();
		return RedisServerFixture.start("--tls-port", "" + port, "--tls-cert-file", file, "--tls-key-file",
				certificate.keyFile().toString(), "--tls-ca-cert-file", file);
	}

	private SelfSignedCertificate certificate(String name) throws Exception {
		return SelfSignedCertificate.create(Files.createDirectory(this.directory.resolve(name)));
	}

	private static SslBundle bundle(SelfSignedCertificate shown, SelfSignedCertificate trusted) throws Exception {
		return SslBundle.of(new PemSslStoreBundle(
				PemSslStoreDetails.forCertificate("file:" + shown.certificateFile())
					.withPrivateKey("file:" + shown.keyFile()),
				PemSslStoreDetails.forCertificate("file:" + trusted.certificateFile())));
	}

	@EnableConfigurationProperties(SmProperties.class)
	static class Properties {

	}

}

package dev.sm.autoconfigure;

import java.net.URI;
import java.util.List;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.etcd.EtcdCoordinationStore;
import dev.sm.internal.start.StartFailureException;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configuration of coordination through etcd. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCoordination(CoordinationType.ETCD)
@ConditionalOnClass(name = { "dev.sm.internal.coordination.etcd.EtcdCoordinationStore", "io.etcd.jetcd.Client" })
@ConditionalOnMissingBean(CoordinationStore.class)
class EtcdCoordinationConfiguration {

	@Bean
	@ConditionalOnMissingBean(EtcdConnectionDetails.class)
	PropertiesEtcdConnectionDetails smEtcdConnectionDetails(SmProperties properties,
			ObjectProvider<SslBundles> sslBundles) {
		return new PropertiesEtcdConnectionDetails(properties.coordination().etcd(), sslBundles.getIfAvailable());
	}

	@Bean(destroyMethod = "close")
	EtcdCoordinationStore smCoordinationStore(SmProperties properties, ObjectProvider<EtcdConnectionDetails> details,
			ObjectProvider<SslBundles> sslBundles) {
		List<EtcdConnectionDetails> members = details.orderedStream().toList();
		EtcdConnectionDetails first = members.get(0);
		List<URI> endpoints = members.stream().flatMap((member) -> member.getEndpoints().stream()).toList();
		SslBundle ssl = first.getSslBundle();
		try {
			return new EtcdCoordinationStore(
					new EtcdCoordinationStore.Settings(endpoints, first.getUsername(), first.getPassword(),
							(ssl != null) ? ReloadingCertificates
								.sslContext("The etcd client", ssl, sslBundles.getIfAvailable())
								.get() : null,
							RequestTimeout.of(properties.coordination().sessionTtl())));
		}
		catch (IllegalArgumentException ex) {
			throw new StartFailureException(StartFailureException.sentence(ex),
					(first instanceof PropertiesEtcdConnectionDetails)
							? "Correct the properties below 'sm.coordination.etcd'."
							: "Correct the beans of type EtcdConnectionDetails.");
		}
	}

}

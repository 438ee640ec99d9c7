package dev.sm.autoconfigure;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.RoutingProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.operations.diagnostics.SslBundleCheck;
import dev.sm.internal.ownership.lifecycle.ParticipantAddress;
import dev.sm.internal.routing.forward.BundleContext;
import dev.sm.internal.routing.servlet.EarlyFilterRegistration;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.state.DatabaseStates;
import dev.sm.internal.state.DirectoryStates;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateFilter;
import dev.sm.internal.state.StateRepository;
import dev.sm.internal.state.StateServer;
import dev.sm.internal.state.StateStore;
import jakarta.servlet.http.HttpServlet;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/** Configuration of the transfer of a shard's state from one owner to the next. */
@Configuration(proxyBeanMethods = false)
class StatesConfiguration {

	private static final String STORE = "sm.shards.state-store";

	private static final String SERVER = "smShardStateServer";

	private static final String FILTER = "smShardStateFilter";

	@Bean
	ShardStates smShardStates(SmProperties properties, ObjectProvider<SslBundles> sslBundles, OwnedServices services,
			ListableBeanFactory beans) {
		String place = properties.shards().stateStore();
		ShardStates states = new ShardStates(() -> client(properties.routing().forward(), sslBundles.getIfAvailable()),
				new StateRepository(StringUtils.hasText(place)
						? SingletonSupplier.of(() -> store(place, properties, beans)) : () -> null,
						properties.shards().snapshotInterval()));
		states.limitHandlers((service) -> services.settings(service).handlerTimeout());
		return states;
	}

	private static StateStore store(String place, SmProperties properties, ListableBeanFactory beans) {
		if (place.equals("database")) {
			String name = properties.coordination().jdbc().dataSource();
			DataSource dataSource = StringUtils.hasText(name) ? JdbcCoordinationConfiguration.dataSource(beans, name)
					: beans.getBeanProvider(DataSource.class).getIfUnique();
			if (dataSource == null) {
				throw new InvalidPropertyException(STORE,
						"'" + STORE + "' is 'database', and the application has no DataSource, or several.",
						"Add one, mark one of them @Primary, or set '" + STORE + "' to a directory.");
			}
			return new DatabaseStates(dataSource, beans.getBean(Schema.class));
		}
		if (place.contains("/") || place.contains(File.separator)) {
			try {
				return new DirectoryStates(Path.of(place.replaceFirst("^file:(//)?", ""))).prepare();
			}
			catch (IOException ex) {
				throw new InvalidPropertyException(STORE,
						"'" + STORE + "' is '" + place + "', and that directory cannot be written: " + ex,
						"Let the application write to it, or name another one that all instances share.");
			}
		}
		throw InvalidPropertyException.of(STORE, place,
				"'database', or a directory such as '/var/lib/states'. A cache pool cannot keep state, because it may evict keys");
	}

	/**
	 * Lazy and of a general type, so that its HTTP library loads only without an embedded
	 * web server.
	 */
	@Bean(SERVER)
	@Lazy
	AutoCloseable smShardStateServer(ShardStates states, SmProperties properties, Environment environment) {
		return new StateServer(states, () -> ParticipantAddress.host(properties.participant().address(), environment));
	}

	static boolean usesWebServer(@Nullable URI address, ApplicationContext context) {
		return address != null && context.containsBean(FILTER);
	}

	/** The URL at which this instance serves states, once it has an address. */
	static Supplier<@Nullable URI> source(@Nullable URI address, ApplicationContext context) {
		// a container closes its ports before it stops a WAR, which then hands over its
		// shards
		if (!usesWebServer(address, context) || !context.getEnvironment().containsProperty("local.server.port")) {
			return context.getBean(SERVER, StateServer.class);
		}
		String path = context.getEnvironment().getProperty("server.servlet.context-path", "");
		return () -> URI.create(String.valueOf(address).replaceAll("/$", "") + path + StateFilter.PATH);
	}

	/** Creates the HTTP client, with the same TLS settings as for forwarded requests. */
	private static HttpClient client(RoutingProperties.Forward forward, @Nullable SslBundles sslBundles) {
		HttpClient.Builder builder = HttpClient.newBuilder()
			.version(HttpClient.Version.HTTP_1_1)
			.proxy(HttpClient.Builder.NO_PROXY)
			.connectTimeout(forward.connectTimeout());
		String bundle = forward.ssl().bundle();
		if (StringUtils.hasText(bundle)) {
			builder.sslContext(BundleContext
				.of(SslBundleCheck.requireBundle("sm.routing.forward.ssl.bundle", bundle, sslBundles), bundle));
		}
		return builder.build();
	}

	/** Configuration for applications with a servlet web server. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
	static class Web {

		/** Before the filter that forwards requests, whose routes may match any path. */
		@Bean(FILTER)
		EarlyFilterRegistration<StateFilter> smShardStateFilter(ObjectProvider<ShardStates> states) {
			EarlyFilterRegistration<StateFilter> filter = new EarlyFilterRegistration<>(
					new StateFilter(states::getObject), 0);
			filter.addUrlPatterns(StateFilter.PATH);
			return filter;
		}

		/**
		 * Registers a servlet without content, because servers call filters only for
		 * paths that have a servlet.
		 */
		@Bean
		ServletRegistrationBean<HttpServlet> smShardStateServlet() {
			HttpServlet empty = new HttpServlet() {
			};
			ServletRegistrationBean<HttpServlet> servlet = new ServletRegistrationBean<>(empty, StateFilter.PATH);
			servlet.setName("smShardStates");
			return servlet;
		}

	}

}

package dev.sm.autoconfigure.container;

import dev.sm.autoconfigure.NodeConnectionDetails;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.Container;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/**
 * Factory that makes a Redis container the only node of a pool. Its name differs from
 * that of Spring Boot's factory for Redis, because the bean names are derived from it.
 */
final class NodeContainerConnectionDetailsFactory
		extends ContainerConnectionDetailsFactory<Container<?>, NodeConnectionDetails> {

	NodeContainerConnectionDetailsFactory() {
		super(Images.REDIS);
	}

	@Override
	protected NodeConnectionDetails getContainerConnectionDetails(ContainerConnectionSource<Container<?>> source) {
		return new NodeContainerConnectionDetails(source);
	}

	/** Connection details of a Redis container. */
	private static final class NodeContainerConnectionDetails extends ContainerConnectionDetails<Container<?>>
			implements NodeConnectionDetails {

		private NodeContainerConnectionDetails(ContainerConnectionSource<Container<?>> source) {
			super(source);
		}

		@Override
		public String getUrl() {
			return ((getSslBundle() != null) ? "rediss" : "redis") + "://" + getContainer().getHost() + ":"
					+ getContainer().getMappedPort(Images.REDIS_PORT);
		}

		@Override
		public @Nullable SslBundle getSslBundle() {
			return super.getSslBundle();
		}

	}

}

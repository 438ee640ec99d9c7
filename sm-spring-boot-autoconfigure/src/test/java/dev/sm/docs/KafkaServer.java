package dev.sm.docs;

import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/**
 * A Kafka in this process.
 */
final class KafkaServer implements AutoCloseable {

	private final int accounts;

	private final EmbeddedKafkaKraftBroker server;

	private final DefaultKafkaProducerFactory<String, byte[]> producers;

	private final KafkaTemplate<String, byte[]> template;

	KafkaServer(int accounts) {
		this.accounts = accounts;
		this.server = new EmbeddedKafkaKraftBroker(1, accounts, "transfers");
		this.server.afterPropertiesSet();
		this.producers = new DefaultKafkaProducerFactory<>(KafkaTestUtils.producerProps(this.server),
				new StringSerializer(), new ByteArraySerializer());
		this.template = new KafkaTemplate<>(this.producers);
	}

	int port() {
		return Integer.parseInt(this.server.getBrokersAsString().replaceAll(".*:", ""));
	}

	/** Sends a transfer to each account, after those that were sent before. */
	void send(String transfer) {
		byte[] body = transfer.getBytes(StandardCharsets.UTF_8);
		IntStream.range(0, this.accounts)
			.forEach((account) -> this.template.send(new ProducerRecord<>("transfers", account, null, body)));
	}

	@Override
	public void close() {
		this.producers.destroy();
		this.server.destroy();
	}

}

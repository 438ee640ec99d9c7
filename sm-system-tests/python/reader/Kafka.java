package dev.sm.docs;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;

@Configuration
class Kafka {

	@Bean
	EmbeddedKafkaKraftBroker broker() {
		return new EmbeddedKafkaKraftBroker(1, 4, "transfers");
	}

}

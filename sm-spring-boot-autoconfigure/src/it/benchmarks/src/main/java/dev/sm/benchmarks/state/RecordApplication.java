package dev.sm.benchmarks.state;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * An application that keeps records in memory.
 */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({ Records.class, RecordController.class })
class RecordApplication {

	public static void main(String[] args) {
		SpringApplication.run(RecordApplication.class, args);
	}

}

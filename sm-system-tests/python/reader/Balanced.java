package dev.sm.docs;

import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.client.RestClient;

@Configuration
class Balanced {

	@Bean
	@LoadBalanced
	RestClient.Builder client() {
		return RestClient.builder();
	}

}

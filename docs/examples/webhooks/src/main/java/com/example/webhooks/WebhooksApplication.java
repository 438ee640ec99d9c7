package com.example.webhooks;

import java.time.Clock;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.util.Assert;

@SpringBootApplication
@EnableConfigurationProperties(Settings.class)
public class WebhooksApplication {

	public static void main(String[] args) {
		SpringApplication.run(WebhooksApplication.class, args);
	}

	@Bean
	Clock clock() {
		return Clock.systemUTC();
	}

	@Bean
	SecurityFilterChain security(HttpSecurity http) {
		return http
			.authorizeHttpRequests((requests) -> requests
				.requestMatchers("/actuator/health/**", "/error").permitAll()
				.requestMatchers("/actuator/**").hasRole("SM_OPERATOR")
				.anyRequest().hasRole("TENANT"))
			.httpBasic(Customizer.withDefaults())
			.sessionManagement((sessions) -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
			.csrf((csrf) -> csrf.ignoringRequestMatchers("/api/**", "/actuator/**"))
			.build();
	}

	/** Stands in for a real directory of users: a tenant logs in with its name. */
	@Bean
	UserDetailsService users(Settings settings) {
		Assert.hasText(settings.password(), "Set webhooks.password");
		return (name) -> {
			boolean operator = name.equals("operator");
			if (!operator && !settings.tenants().contains(name)) {
				throw new UsernameNotFoundException(name);
			}
			return User.withUsername(name)
				.password("{noop}" + settings.password())
				.roles(operator ? "SM_OPERATOR" : "TENANT")
				.build();
		};
	}

}

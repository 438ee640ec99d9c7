package com.example.rooms;

import java.util.Map;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

@Configuration
@EnableConfigurationProperties(Login.Players.class)
class Login {

	@Bean
	SecurityFilterChain security(HttpSecurity http) {
		return http.authorizeHttpRequests((requests) -> requests.anyRequest().authenticated())
			.httpBasic(Customizer.withDefaults())
			.requestCache((cache) -> cache.disable()) // it would create a session
			.build();
	}

	/** Stands in for a real directory of users. */
	@Bean
	UserDetailsService users(Players players) {
		Assert.notEmpty(players.passwords(), "Set rooms.passwords.NAME for each player");
		return (name) -> {
			String password = players.passwords().get(name);
			if (!StringUtils.hasText(password)) {
				throw new UsernameNotFoundException(name);
			}
			return User.withUsername(name).password("{noop}" + password).build();
		};
	}

	@ConfigurationProperties("rooms")
	record Players(Map<String, String> passwords) {
	}

}

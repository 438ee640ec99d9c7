package dev.sm.docs.secured;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.csrf.CookieCsrfTokenRepository;

/**
 * Who may do what.
 */
@Configuration(proxyBeanMethods = false)
class Access {

	// tag::chain[]
	@Bean
	SecurityFilterChain filterChain(HttpSecurity http) throws Exception {
		String[] raftApi = { "/sm/kv/**", "/sm/lease/**", "/sm/raft/**" };
		return http.authorizeHttpRequests((requests) -> requests.requestMatchers("/actuator/health/**")
			.permitAll()
			// sm itself requires SM_OPERATOR for changes and personal data
			.requestMatchers("/actuator/**", "/sm/console/**")
			.hasAnyRole("SM_OPERATOR", "VIEWER")
			// only for embedded Raft, whose API checks its own token
			.requestMatchers(raftApi)
			.permitAll()
			.anyRequest()
			.authenticated())
			.httpBasic(Customizer.withDefaults())
			// scripts send their password each time; the console sends the CSRF token
			.csrf((csrf) -> csrf.ignoringRequestMatchers("/actuator/**")
				.ignoringRequestMatchers(raftApi)
				.csrfTokenRepository(new CookieCsrfTokenRepository()))
			.build();
	}
	// end::chain[]

	/**
	 * Only finds users. The manager itself would replace these passwords by hashes that
	 * take a tenth of a second with each request.
	 */
	@Bean
	@SuppressWarnings("UnnecessaryMethodReference")
	UserDetailsService users() {
		return new InMemoryUserDetailsManager(
				User.withUsername("customer").password("{noop}pass").roles("CUSTOMER").build(),
				User.withUsername("viewer").password("{noop}pass").roles("VIEWER").build(),
				User.withUsername("operator").password("{noop}pass").roles("SM_OPERATOR").build())::loadUserByUsername;
	}

}

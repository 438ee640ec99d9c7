package dev.sm.internal.call;

import java.util.List;
import java.util.Objects;

import dev.sm.internal.concurrent.ThrottledLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.AuthenticationTrustResolver;
import org.springframework.security.authentication.AuthenticationTrustResolverImpl;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.core.context.SecurityContextImpl;

/**
 * Reads Spring Security's user at the caller, and sets it at the owner. Only the name,
 * the authorities and the kind of login are sent. This class must not be loaded in an
 * application that lacks Spring Security. Thread-safe.
 */
final class Users {

	private static final AuthenticationTrustResolver TRUST = new AuthenticationTrustResolverImpl();

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Calls.class));

	private final SecurityContextHolderStrategy holder;

	Users(BeanFactory beans) {
		this.holder = beans.getBeanProvider(SecurityContextHolderStrategy.class)
			.getIfUnique(SecurityContextHolder::getContextHolderStrategy);
	}

	SecurityContext context() {
		return this.holder.getContext();
	}

	/**
	 * Warns if the principal is of one of the application's own classes. The owner gets
	 * only its name, so code that tests for that class there would find no user.
	 */
	void warnIfCustomPrincipal() {
		Authentication user = context().getAuthentication();
		Object principal = (user != null) ? user.getPrincipal() : null;
		if (principal != null && !(principal instanceof String)
				&& !principal.getClass().getName().startsWith("org.springframework.")) {
			logger.atLevel(Level.WARN, "principal")
				.log("A keyed method sees only the name of the principal, and no {}. If it, an aspect or an AuditorAware "
						+ "needs more, declare a ThreadLocalAccessor bean", principal.getClass());
		}
	}

	static @Nullable User of(SecurityContext context) {
		Authentication user = context.getAuthentication();
		if (user == null || !user.isAuthenticated()) {
			return null;
		}
		return new User(user.getName(),
				user.getAuthorities().stream().map(GrantedAuthority::getAuthority).filter(Objects::nonNull).toList(),
				loginOf(user));
	}

	private static Login loginOf(Authentication user) {
		if (TRUST.isAnonymous(user)) {
			return Login.ANONYMOUS;
		}
		return TRUST.isRememberMe(user) ? Login.REMEMBERED : Login.FULL;
	}

	void set(@Nullable User user) {
		this.holder.clearContext();
		if (user != null) {
			List<GrantedAuthority> authorities = AuthorityUtils.createAuthorityList(user.authorities());
			this.holder.setContext(new SecurityContextImpl(switch (user.login()) {
				case ANONYMOUS -> new AnonymousAuthenticationToken("sm", user.name(), authorities);
				case REMEMBERED -> new RememberMeAuthenticationToken("sm", user.name(), authorities);
				case FULL -> UsernamePasswordAuthenticationToken.authenticated(user.name(), null, authorities);
			}));
		}
	}

	record User(String name, List<String> authorities, Login login) {
	}

	/**
	 * How the user has logged in. The owner needs it to rebuild the same kind of token.
	 * Otherwise {@code isAuthenticated()} would let an anonymous user in there.
	 */
	enum Login {

		ANONYMOUS, REMEMBERED, FULL

	}

}

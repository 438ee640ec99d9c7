package dev.sm.autoconfigure.backplane;

import java.util.List;

import dev.sm.internal.backplane.cache.CoherentCaches;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Tells the listed caches when the Hibernate session of a request gets its connection.
 * Its loads then count from that moment. If they counted from the beginning of the
 * request, each one behind a long queue for connections would overlap an eviction, and
 * the key would never be cached again.
 */
final class SessionConnectionInterceptor implements HandlerInterceptor, WebMvcConfigurer {

	private final CoherentCaches caches;

	SessionConnectionInterceptor(CoherentCaches caches) {
		this.caches = caches;
	}

	@Override
	public void addInterceptors(InterceptorRegistry registry) {
		// Boot's interceptor, which opens the session, has the order 0.
		registry.addInterceptor(this).order(1);
	}

	@Override
	public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
		List<EntityManagerHolder> holders = TransactionSynchronizationManager.getResourceMap()
			.values()
			.stream()
			.filter(EntityManagerHolder.class::isInstance)
			.map(EntityManagerHolder.class::cast)
			.toList();
		// With two databases, one session may have old entities when the other connects.
		if (holders.size() == 1 && holders.get(0).getEntityManager().getDelegate() instanceof Session session) {
			session.addEventListeners(new Listener(session, this.caches));
		}
		return true;
	}

	private record Listener(Session session, CoherentCaches caches) implements SessionEventListener {

		@Override
		public void jdbcConnectionAcquisitionEnd() {
			// Entities can be older: from the second-level cache, or an earlier
			// connection.
			if (this.session.getStatistics().getEntityCount() == 0) {
				this.caches.onFirstRead();
			}
		}

	}

}

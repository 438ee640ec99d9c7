package dev.sm.internal.jdbc;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the entity manager that a transaction or open-in-view has bound to this thread.
 * It uses reflection, because JPA may be missing from the class path.
 */
public final class JpaSessions {

	private JpaSessions() {
	}

	/** Returns this thread's entity manager, or {@code null} if it has none. */
	public static @Nullable BeanWrapper current(@Nullable TransactionManager manager) {
		Object holder = (manager instanceof ResourceTransactionManager resources)
				? TransactionSynchronizationManager.getResource(resources.getResourceFactory()) : null;
		return sessionOf(holder);
	}

	private static @Nullable BeanWrapper sessionOf(@Nullable Object holder) {
		Method getter = (holder != null) ? ReflectionUtils.findMethod(holder.getClass(), "getEntityManager") : null;
		Object session = (getter != null) ? ReflectionUtils.invokeMethod(getter, holder) : null;
		return (session != null) ? PropertyAccessorFactory.forBeanPropertyAccess(session) : null;
	}

	/**
	 * Whether this thread has an entity manager that may hold a connection. Hibernate's
	 * takes one at its first use, keeps it until it is closed, and tells so through its
	 * SPI.
	 */
	public static boolean mayHoldConnection(@Nullable TransactionManager manager) {
		return mayBeConnected(current(manager));
	}

	/** Like {@link #mayHoldConnection}, for the entity managers of all databases. */
	public static boolean anyMayHoldConnection() {
		return all().anyMatch(JpaSessions::mayBeConnected);
	}

	/**
	 * Whether this thread may hold a connection or a row lock, which other threads may
	 * need. It may in a transaction, even a suspended one, in the callbacks after its
	 * commit, and with open-in-view once its request has used JPA.
	 */
	public static boolean threadMayHoldConnection() {
		return TransactionSynchronizationManager.isSynchronizationActive()
				|| TransactionSynchronizationManager.isActualTransactionActive() || anyMayHoldConnection();
	}

	/**
	 * Whether an entity manager of this thread may have read from the database. Hibernate
	 * can be set to give its connection back, and then still has its entities.
	 */
	public static boolean anyMayHaveRead() {
		return all().anyMatch((session) -> mayBeConnected(session)
				|| !Objects.equals(session.getPropertyValue("delegate.statistics.entityCount"), 0));
	}

	private static Stream<BeanWrapper> all() {
		return TransactionSynchronizationManager.getResourceMap()
			.values()
			.stream()
			.flatMap((holder) -> Stream.ofNullable(sessionOf(holder)));
	}

	private static boolean mayBeConnected(@Nullable BeanWrapper session) {
		String connected = "delegate.jdbcCoordinator.logicalConnection.physicallyConnected";
		return session != null
				&& (!session.isReadableProperty(connected) || Boolean.TRUE.equals(session.getPropertyValue(connected)));
	}

	/** Whether this thread has an entity manager, and its transaction has ended. */
	public static boolean hasEndedTransaction(TransactionManager manager) {
		BeanWrapper session = current(manager);
		return session != null && Boolean.FALSE.equals(session.getPropertyValue("transaction.active"));
	}

}

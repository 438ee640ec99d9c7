package com.example.webhooks;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

import jakarta.persistence.LockModeType;

import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Lock;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;
import org.springframework.transaction.annotation.Transactional;

/**
 * The listener updates single columns. To save the endpoint that it read before its
 * request would undo what the tenant has done meanwhile.
 */
interface EndpointRepository extends JpaRepository<Endpoint, Long> {

	List<Endpoint> findByTenantOrderById(String tenant);

	List<Endpoint> findByTenantAndEventType(String tenant, String eventType);

	@Lock(LockModeType.PESSIMISTIC_WRITE)
	Optional<Endpoint> findLockedByTenantAndId(String tenant, long id);

	@Transactional
	@Modifying
	@Query("update Endpoint set notBefore = :notBefore where id = :id")
	void delay(long id, Instant notBefore);

	@Transactional
	@Modifying
	@Query("update Endpoint set setAside = :event where id = :id")
	void pause(long id, UUID event);

}

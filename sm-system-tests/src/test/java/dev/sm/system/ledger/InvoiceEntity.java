package dev.sm.system.ledger;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

/**
 * Its id is random, so Hibernate inserts it only in the commit, and a listener that
 * commits twice leaves two rows.
 */
@Entity
@Table(name = "invoice")
class InvoiceEntity {

	@Id
	@GeneratedValue(strategy = GenerationType.UUID)
	String id;

	String account;

	int number;

	int operation;

	String tenant;

	protected InvoiceEntity() {
	}

	InvoiceEntity(String account, int number, int operation, String tenant) {
		this.account = account;
		this.number = number;
		this.operation = operation;
		this.tenant = tenant;
	}

}

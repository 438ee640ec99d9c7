package dev.sm.docs;

import java.nio.charset.StandardCharsets;

import dev.sm.shard.Shard;
import dev.sm.transaction.FencedTransactions;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class Bookkeeping {

	private final FencedTransactions transactions;

	private final JdbcClient jdbc;

	Bookkeeping(FencedTransactions transactions, JdbcClient jdbc) {
		this.transactions = transactions;
		this.jdbc = jdbc;
	}

	// tag::join[]
	@Transactional
	void book(Shard account, byte[] transfer) {
		this.transactions.join(account); // this transaction commits only for the owner
		this.jdbc.sql("insert into booking (account, epoch, transfer) values (?, ?, ?)")
			.params(account.id(), account.epoch(), new String(transfer, StandardCharsets.UTF_8))
			.update(); // repositories, MyBatis and jOOQ join as well
	}
	// end::join[]

}

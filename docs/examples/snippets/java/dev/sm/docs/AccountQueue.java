package dev.sm.docs;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;
import dev.sm.transaction.FencedTransactions;

import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;

// tag::container[]
@ShardHandler("accounts")
class AccountQueue {

	private final ConnectionFactory broker;

	private final Bookkeeping bookkeeping;

	AccountQueue(ConnectionFactory broker, Bookkeeping bookkeeping) {
		this.broker = broker;
		this.bookkeeping = bookkeeping;
	}

	@OnShardAdd
	SimpleMessageListenerContainer consume(Shard account) {
		SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(this.broker);
		container.setQueueNames("account." + account.id());
		container.setMessageListener((message) -> this.bookkeeping.book(account, message.getBody()));
		return container; // starts now, and stops before the next owner starts its own
	}

}
// end::container[]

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
			.params(account.id(), account.epoch(), new String(transfer))
			.update(); // repositories, MyBatis and jOOQ join as well
	}
	// end::join[]

}

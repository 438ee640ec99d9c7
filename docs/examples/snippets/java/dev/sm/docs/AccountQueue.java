package dev.sm.docs;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;

import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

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
		return container; // starts now, and stops before a planned handoff
	}

}
// end::container[]

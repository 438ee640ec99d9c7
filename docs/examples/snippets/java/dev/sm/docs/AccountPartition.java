package dev.sm.docs;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;

import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.util.backoff.FixedBackOff;

@ShardHandler("accounts") // as many shards as the topic has partitions
class AccountPartition {

	private final ConsumerFactory<String, byte[]> broker;

	private final Bookkeeping bookkeeping;

	AccountPartition(ConsumerFactory<String, byte[]> broker, Bookkeeping bookkeeping) {
		this.broker = broker;
		this.bookkeeping = bookkeeping;
	}

	@OnShardAdd
	KafkaMessageListenerContainer<String, byte[]> consume(Shard accounts) {
		int partition = Integer.parseInt(accounts.id());
		ContainerProperties properties = new ContainerProperties(new TopicPartitionOffset("transfers", partition));
		properties.setStopImmediate(true); // after the message that is being handled
		properties.setMessageListener(
				(MessageListener<String, byte[]>) (message) -> this.bookkeeping.book(accounts, message.value()));
		var container = new KafkaMessageListenerContainer<>(this.broker, properties);
		// the default skips a message after ten failures, as when the database is down
		container.setCommonErrorHandler(new DefaultErrorHandler(new FixedBackOff(1000, Long.MAX_VALUE)));
		return container;
	}

}

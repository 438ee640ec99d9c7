package dev.sm.backplane;

import java.util.function.Consumer;

/**
 * Sends messages to all running instances of the application. Each instance gets a
 * sender's messages once and in order, or is told that it may have missed some. The
 * messages of two senders can overtake each other. Nothing is stored. Thread-safe.
 * <p>
 * A <em>gap</em> means that this instance may have missed messages. It has these causes:
 * <ul>
 * <li>Another instance has crashed, or this instance has lost its session.
 * <li>The listener has thrown an exception, or a message cannot be read as the topic's
 * type.
 * <li>The commit of a publisher has failed.
 * <li>The listener is more than 16 MiB behind, or the sender has dropped a message that
 * this instance has not fetched. A sender keeps 16 MiB for up to 5 minutes. Each message
 * counts with 128 bytes more than its size.
 * <li>Another instance has shut down while this instance was starting.
 * <li>Spring's test framework has paused the application context, and resumed it.
 * </ul>
 * <p>
 * <b>Incubating:</b> any release may change this type.
 */
public interface Broadcasts {

	/**
	 * Subscribes this instance to what is published on a topic from now on, for as long
	 * as the application runs. Subscribe first and load a local copy afterwards, so that
	 * no change falls between the two.
	 * <p>
	 * Both callbacks run on a thread of sm, one at a time, and not before all singletons
	 * exist. They have neither the user nor the transaction of the publisher. Several
	 * beans may subscribe to the same name; each then gets every message.
	 * @param <M> the type of the messages
	 * @param name 1 to 200 characters, the same on all instances. Names that begin with
	 * {@code sm.} are reserved
	 * @param type what messages are read as. They travel as JSON, through the
	 * {@link dev.sm.json.ValueMapper}, and name no class
	 * @param listener gets each message. If it throws, the message counts as missed
	 * @param onGap runs after messages may have been missed, and should reload what they
	 * would have changed. If it throws, it runs again after a pause, and later messages
	 * wait for it
	 * @return the topic, to publish on
	 * @throws IllegalArgumentException if the name is not allowed
	 */
	<M> Topic<M> topic(String name, Class<M> type, Consumer<M> listener, Runnable onGap);

}

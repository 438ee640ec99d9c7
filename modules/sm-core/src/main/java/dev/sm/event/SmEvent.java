package dev.sm.event;

/**
 * Application event about a change in sm. A listener is a method with
 * {@code @EventListener} and a parameter of this type, or of one of its subtypes.
 * Listeners run one after the other on a thread of their own, in the order of the events,
 * so a slow listener delays only other listeners.
 */
public sealed interface SmEvent
		permits ShardEvent, HandoffEvent, ParticipantEvent, ElectionEvent, MigrationEvent, PoolEvent, NodeEvent {

}

package dev.sm.internal.ownership.document;

/**
 * Next owner of a shard, which gets it as soon as the current owner has dropped it,
 * without another decision of the controller.
 *
 * @param epoch the epoch of its ownership, already reserved
 */
public record NextOwner(String participant, String sessionId, long epoch) {

}

package dev.sm.internal.ownership.document;

/**
 * Next owner of a shard, which gets it as soon as the current owner has dropped it,
 * without another decision of the controller.
 *
 * @param epoch the next owner's epoch, which the controller has already reserved
 */
public record NextOwner(String participant, String sessionId, long epoch) {

}

package dev.sm.internal.ownership.document;

/**
 * Next owner of a shard, which gets it as soon as the current owner has dropped it,
 * without another decision of the controller.
 *
 * @param participant the participant
 * @param incarnation its session
 * @param epoch the epoch of its ownership, already reserved
 */
public record NextOwner(String participant, String incarnation, long epoch) {

}

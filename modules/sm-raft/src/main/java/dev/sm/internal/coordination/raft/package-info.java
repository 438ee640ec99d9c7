/**
 * A coordination store that the instances form among themselves: an embedded Raft group
 * on Apache Ratis.
 * <p>
 * The reasons for the design are in
 * {@code design/decisions/0008-raft-time-and-membership.md}.
 */
@NullMarked
package dev.sm.internal.coordination.raft;

import org.jspecify.annotations.NullMarked;

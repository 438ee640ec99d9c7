/**
 * Shard ownership: decides which instance owns each shard, and tells that instance's
 * handlers. The {@code controller} assigns shards as the {@code planner} proposes, and
 * each {@code participant} follows its assignment. Both roles are passive state machines,
 * whose actions the {@code runtime} executes. This package itself has what the rest of sm
 * uses, above all {@link dev.sm.internal.ownership.ManagedShard} and
 * {@link dev.sm.internal.ownership.ShardCallback}.
 * <p>
 * The instances of a service exchange all data through the coordination store, below
 * {@code {prefix}/{service}}:
 * <table>
 * <caption>Keys of a service</caption>
 * <tr>
 * <th>key</th>
 * <th>content</th>
 * <th>written by</th>
 * </tr>
 * <tr>
 * <td>{@code participants/{id}}</td>
 * <td>session, address, zone, weight, limit, tags, whether it is stopping</td>
 * <td>the participant, created only if absent, bound to its session</td>
 * </tr>
 * <tr>
 * <td>{@code status/{id}}</td>
 * <td>session, revision of the assignment document that it reflects, what is held,
 * prepared and failing, loads</td>
 * <td>the participant, bound to its session</td>
 * </tr>
 * <tr>
 * <td>{@code controller}</td>
 * <td>session and participant; its revision is the term, so it is never rewritten</td>
 * <td>a participant, created only if absent, bound to its session</td>
 * </tr>
 * <tr>
 * <td>{@code assignments/{id}}</td>
 * <td>the session that it is meant for; by shard: own at an epoch, prepare, or drop</td>
 * <td>the controller, and an owner that completes a handoff; every transaction compares
 * the data that it is based on</td>
 * </tr>
 * <tr>
 * <td>{@code epoch}</td>
 * <td>the last assigned epoch; started from the wall clock; never deleted</td>
 * <td>the controller, with the assignments that use it</td>
 * </tr>
 * <tr>
 * <td>{@code count}</td>
 * <td>the number of fixed shards that is in effect</td>
 * <td>the controller</td>
 * </tr>
 * <tr>
 * <td>{@code application}</td>
 * <td>the application that the service belongs to</td>
 * <td>the first participant that registers</td>
 * </tr>
 * <tr>
 * <td>{@code specs/{shard}}</td>
 * <td>the spec of a shard; for a fixed shard, in place of the defaults</td>
 * <td>operators</td>
 * </tr>
 * <tr>
 * <td>{@code moves/{shard}}</td>
 * <td>the participant that an operator moved a shard to</td>
 * <td>operators; removed by the controller if another participant must own the shard</td>
 * </tr>
 * <tr>
 * <td>{@code drains/{participant}}</td>
 * <td>present while the participant is drained</td>
 * <td>operators</td>
 * </tr>
 * <tr>
 * <td>{@code report}</td>
 * <td>the reasons why shards have their owners, or none; at most 500; for operators
 * only</td>
 * <td>the controller</td>
 * </tr>
 * </table>
 * An assignment or a status that does not fit into one key is split into chunks in keys
 * below its own, {@code assignments/{id}/{chunk}}, as {@code ChunkHead} and
 * {@code ShardChunks} describe.
 * <p>
 * Documents are lines of fields separated by tabs, the first of which starts with the
 * version, {@code v1}, or {@code v2} for a split document. Unreadable documents are
 * logged and ignored in the safe way: a shard with an unreadable spec stays on its owner,
 * a participant with an unreadable registration counts as alive but gets no shards, and a
 * participant with an unreadable assignment drops its shards, after which the controller
 * writes the document again.
 * <p>
 * Reading order: {@link dev.sm.internal.ownership.runtime.OwnershipStateMachine}, then
 * {@code ParticipantStateMachine} with {@code LocalShard}, then
 * {@code ControllerStateMachine} with {@code RebalanceExecutor} and
 * {@code AssignmentTransaction}. In the tests, {@code Mutation} lists the conditions that
 * safety depends on.
 * <p>
 * The reasons for the design are in
 * {@code design/decisions/0001-machines-and-drivers.md}.
 */
@NullMarked
package dev.sm.internal.ownership;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** The state of a consumer group. */
public enum GroupState {
    /** The group has no members. It may have committed offsets. */
    EMPTY,
    /** The coordinator is about to compute a new assignment. */
    ASSIGNING,
    /** A rebalance is in progress: members are giving up and taking over partitions. */
    RECONCILING,
    /** Every member has its target assignment. */
    STABLE,
    /** The group has just been deleted. */
    DEAD,
    /** A value that this version of the client does not know. */
    UNKNOWN
}

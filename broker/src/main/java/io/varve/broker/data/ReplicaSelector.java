// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

/** Which replica a leader lets a consumer read from. */
public enum ReplicaSelector {
    /** Always the leader. */
    LEADER,
    /** An in-sync replica in the consumer's rack if there is one, and otherwise the leader. */
    RACK
}

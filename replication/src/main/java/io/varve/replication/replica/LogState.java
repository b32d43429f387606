// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

/**
 * Whether a replica can use its log (P36). This outlasts the {@link RoleState}: a leader whose write has failed can be a follower by the time
 * that its log is open again.
 */
sealed interface LogState {
    /** Returns the text for the replica's status, which is empty for an open log. */
    String problem();

    record Open() implements LogState {
        @Override
        public String problem() {
            return "";
        }
    }

    /** An operation has failed, and the replica reopens the log at that time. */
    record Broken(String problem, long reopenAtNanos) implements LogState {}

    /** The log cannot be reopened until the node restarts. */
    record Offline(String problem) implements LogState {}
}

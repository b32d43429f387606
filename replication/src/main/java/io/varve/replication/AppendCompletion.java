// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * Receives the result of one append, exactly once. It is called on the partition's loop, or on the submitting thread if
 * the loop does not accept the append. An implementation must only enqueue work: it must not block, throw or serialize
 * a response.
 */
@FunctionalInterface
public interface AppendCompletion {
    void onResult(AppendResult result);

    /** Identifies the application that waits for the result, so that a leader can tell which one causes a turnover of producers (P57). */
    default int client() {
        return 0;
    }
}

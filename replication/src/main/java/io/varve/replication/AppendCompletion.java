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
}

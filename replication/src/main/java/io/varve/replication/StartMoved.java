// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * Receives the result of a request to advance the log start offset. Exactly one of the methods is called, once, on the
 * partition's loop.
 */
public interface StartMoved {
    /**
     * Reports success.
     *
     * @param logStartOffset the first offset that is now served
     */
    void moved(long logStartOffset);

    void refused(RejectReason reason, String message);
}

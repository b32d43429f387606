// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** What an append waits for before its completion is called. */
public enum AckLevel {
    /**
     * acks=0: the batch is written to the page cache. The producer gets no response, but the completion is called so that memory can be
     * released.
     */
    NONE,
    /** acks=1: the leader has written or flushed the batch, depending on the topic's durability. Readers may not see it yet. */
    LEADER,
    /** acks=all: the batch is committed. Every ISR member has written or flushed it, and the ISR has at least min ISR members. */
    ALL
}

// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.ReadCache;
import java.util.concurrent.Executor;

/**
 * What the consumers that are behind the tail cache share on a node. <i>Thread-safe.</i>
 *
 * @param threads run their file reads, of which thousands can be queued; nothing that a producer waits for may run here
 */
public record BacklogReads(Executor threads, BackgroundPace pace, ReadCache cache) {

    /** Creates reads that never wait for a pace. */
    public BacklogReads(Executor threads, ReadCache cache) {
        this(threads, new BackgroundPace(() -> 0), cache);
    }
}

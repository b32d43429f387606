// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.Chunk;
import io.varve.storage.IoPool;
import io.varve.storage.IoPool.Step;
import io.varve.storage.journal.Journal.FlushRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The requests that wait for the journal. One task takes all of them as a group, and those that arrive meanwhile form the next group.
 *
 * <p><i>Thread-safe.</i>
 */
final class JournalQueue {
    private static final int MAX_GROUP_CHUNKS = 4096;
    private static final long MAX_GROUP_BYTES = 8 << 20;

    /** The task keeps its thread for this many groups, because all logs would wait while it queues behind the flushes of single logs. */
    private static final int GROUPS_PER_RUN = 16;

    private final IoPool ioPool;
    private final Consumer<List<FlushRequest>> commit;
    private final ArrayDeque<FlushRequest> waiting = new ArrayDeque<>(); // guarded by this
    private boolean scheduled; // guarded by this

    /** @param commit writes a group and completes its requests; it does not throw */
    JournalQueue(IoPool ioPool, Consumer<List<FlushRequest>> commit) {
        this.ioPool = ioPool;
        this.commit = commit;
    }

    void add(FlushRequest request) {
        synchronized (this) {
            waiting.add(request);
            if (scheduled) {
                return;
            }
            scheduled = true;
        }
        ioPool.execute(Step.FLUSH, this::run);
    }

    private void run() {
        for (int left = ioPool.stepwise() ? 1 : GROUPS_PER_RUN; left > 0; left--) {
            commit.accept(next());
            synchronized (this) {
                scheduled = !waiting.isEmpty();
                if (!scheduled) {
                    return;
                }
            }
        }
        ioPool.execute(Step.FLUSH, this::run);
    }

    private synchronized List<FlushRequest> next() {
        List<FlushRequest> requests = new ArrayList<>(waiting.size());
        int chunks = 0;
        long bytes = 0;
        while (!waiting.isEmpty() && chunks < MAX_GROUP_CHUNKS && bytes < MAX_GROUP_BYTES) {
            FlushRequest request = waiting.remove();
            requests.add(request);
            for (Chunk chunk : request.chunks()) {
                chunks++;
                bytes += chunk.sizeBytes();
            }
        }
        return requests;
    }
}

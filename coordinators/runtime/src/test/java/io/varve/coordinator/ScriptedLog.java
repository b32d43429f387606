// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** A coordinator's log in memory. The test decides the outcome of each append. A load delivers one batch at a time. */
final class ScriptedLog implements CoordinatorLog {
    static final int MAX_BATCH_BYTES = 1000;

    record Pending(ByteBuffer batch, Appending appending) {}

    final Deque<Pending> pending = new ArrayDeque<>();
    final List<ByteBuffer> batches = new ArrayList<>();
    final List<Loading> readers = new ArrayList<>();
    boolean readable = true;
    int loads;
    int openLoads;
    private long endOffset;

    /** Adds a batch to the log without telling the coordinator, and returns its base offset. */
    long store(ByteBuffer batch) {
        long base = endOffset;
        BatchHeader.assign(batch, 0, base, 1);
        endOffset = BatchHeader.nextOffset(batch, 0);
        batches.add(batch);
        return base;
    }

    @Override
    public int maxBatchBytes() {
        return MAX_BATCH_BYTES;
    }

    @Override
    public long startOffset() {
        return 0;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public AutoCloseable load(int epoch, Loading loading) {
        loads++;
        readers.add(loading);
        openLoads++;
        if (readable) {
            deliver(0, loading);
        } else {
            loading.onFailed("the disk failed");
        }
        return () -> openLoads--;
    }

    private void deliver(int index, Loading loading) {
        loading.onBatches(batches.get(index).duplicate(), () -> deliver(index + 1, loading));
    }

    @Override
    public void append(int epoch, ByteBuffer batch, Appending appending) {
        pending.add(new Pending(batch, appending));
    }
}

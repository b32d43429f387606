// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** A shard's log in memory, for the tests of all coordinators. A load delivers one batch at a time. <i>Not thread-safe.</i> */
public final class MemoryCoordinatorLog implements CoordinatorLog {
    /** An append whose outcome the test has not decided yet. */
    public record Pending(ByteBuffer batch, Appending appending) {}

    public final Deque<Pending> pending = new ArrayDeque<>();
    public final List<ByteBuffer> batches = new ArrayList<>();

    /** Whether appends wait in {@link #pending}. Otherwise each is committed at once. */
    public boolean isHolding;

    public int writes;

    final List<Loading> readers = new ArrayList<>();
    boolean readable = true;
    int openLoads;

    private final int maxBatchBytes;
    private long endOffset;

    public MemoryCoordinatorLog(int maxBatchBytes) {
        this.maxBatchBytes = maxBatchBytes;
    }

    /** Returns a log in which the test decides the outcome of each append. */
    public static MemoryCoordinatorLog holding(int maxBatchBytes) {
        MemoryCoordinatorLog log = new MemoryCoordinatorLog(maxBatchBytes);
        log.isHolding = true;
        return log;
    }

    /** Adds batches without telling the coordinator, and returns their base offset. */
    public long store(ByteBuffer run) {
        long baseOffset = endOffset;
        for (int at = 0; at < run.limit(); at += BatchHeader.sizeInBytes(run, at)) {
            ByteBuffer batch = run.slice(at, BatchHeader.sizeInBytes(run, at));
            BatchHeader.assign(batch, 0, endOffset, 1);
            endOffset = BatchHeader.nextOffset(batch, 0);
            batches.add(batch);
        }
        return baseOffset;
    }

    /** Commits the oldest pending append. */
    public void commit() {
        Pending write = pending.remove();
        writes++;
        write.appending().onAppended(store(write.batch()));
    }

    /** Commits the pending append and all later ones. */
    public void release() {
        isHolding = false;
        commit();
    }

    /** Refuses the pending append, and commits later ones. */
    public void refuse() {
        isHolding = false;
        pending.remove().appending().onRefused("too few replicas");
    }

    /** Removes the batches that end after an offset, as an unclean election does. */
    public void truncateTo(long offset) {
        batches.removeIf(batch -> BatchHeader.nextOffset(batch, 0) > offset);
        endOffset = offset;
    }

    @Override
    public int maxBatchBytes() {
        return maxBatchBytes;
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
    public void append(int epoch, ByteBuffer run, Appending appending) {
        assertThat(run.remaining()).isLessThanOrEqualTo(maxBatchBytes);
        pending.add(new Pending(run, appending));
        if (!isHolding) {
            commit();
        }
    }
}

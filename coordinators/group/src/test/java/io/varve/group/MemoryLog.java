// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.CoordinatorLog;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** A shard's log in memory. Each write is committed at once, unless the test holds it. */
final class MemoryLog implements CoordinatorLog {
    record Write(ByteBuffer batches, Appending appending) {}

    final List<ByteBuffer> batches = new ArrayList<>();
    final Deque<Write> held = new ArrayDeque<>();
    boolean isHolding;
    int writes;
    private long endOffset;

    @Override
    public int maxBatchBytes() {
        return 4096;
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
        List.copyOf(batches).forEach(batch -> loading.onBatches(batch.duplicate(), () -> {}));
        return () -> {};
    }

    @Override
    public void append(int epoch, ByteBuffer run, Appending appending) {
        assertThat(run.remaining()).isLessThanOrEqualTo(maxBatchBytes());
        held.add(new Write(run, appending));
        if (!isHolding) {
            release();
        }
    }

    /** Commits the held write and all later ones. */
    void release() {
        isHolding = false;
        Write write = held.remove();
        long baseOffset = endOffset;
        for (int at = 0; at < write.batches.limit(); at += BatchHeader.sizeInBytes(write.batches, at)) {
            ByteBuffer batch = write.batches.slice(at, BatchHeader.sizeInBytes(write.batches, at));
            BatchHeader.assign(batch, 0, endOffset, 1);
            endOffset = BatchHeader.nextOffset(batch, 0);
            batches.add(batch);
        }
        writes++;
        write.appending.onAppended(baseOffset);
    }

    /** Refuses the held write, and commits later ones. */
    void refuse() {
        isHolding = false;
        held.remove().appending.onRefused("too few replicas");
    }
}

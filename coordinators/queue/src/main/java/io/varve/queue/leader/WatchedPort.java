// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.v1.Error;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueuePort;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Passes a core's requests to the node's port, but keeps the cause of its end until the core has returned. */
final class WatchedPort implements QueuePort {
    private final QueuePort port;
    private @Nullable Error cause;

    WatchedPort(QueuePort port) {
        this.port = port;
    }

    /** Returns why the core closed itself; null if it was idle. */
    @Nullable
    Error cause() {
        return cause;
    }

    void close(@Nullable Error why) {
        port.closed(why);
    }

    @Override
    public void closed(@Nullable Error why) {
        cause = why;
    }

    @Override
    public void open() {
        port.open();
    }

    @Override
    public void write(QueueHead head, SortedMap<Long, QueuePage> pages) {
        port.write(head, pages);
    }

    @Override
    public void openHead(int reader, long offset, int lastReadEpoch) {
        port.openHead(reader, offset, lastReadEpoch);
    }

    @Override
    public void addHeadCredit(long bytes) {
        port.addHeadCredit(bytes);
    }

    @Override
    public void closeHead() {
        port.closeHead();
    }

    @Override
    public void read(long offset, int maxBytes) {
        port.read(offset, maxBytes);
    }

    @Override
    public long logStartOffset() {
        return port.logStartOffset();
    }

    @Override
    public boolean isMemoryShort() {
        return port.isMemoryShort();
    }

    @Override
    public void planCopy(String topic, List<DeadRecord> records, @Nullable DeadLetterBatch previous) {
        port.planCopy(topic, records, previous);
    }

    @Override
    public void copy(DeadLetterBatch batch, List<DeadRecord> records) {
        port.copy(batch, records);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.netty.buffer.ByteBufUtil;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.Error;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.ReadRequest;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A client of a {@link ReadSession} that sends and flushes only when a test says so. */
final class TestReader implements AutoCloseable {
    final ReadSession session;

    /** Whether others were waiting, for each reported stall. */
    final List<Boolean> stalls = new CopyOnWriteArrayList<>();

    final List<ReadHandle> handles = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Item> items = new LinkedBlockingQueue<>();
    private final AtomicInteger emptyDeliveries = new AtomicInteger();
    private volatile boolean isClosed;

    private record Item(int handle, Delivery delivery) {}

    TestReader(TestDataPlane node, Caller caller) {
        session = node.plane.reads(caller, (why, othersWait) -> stalls.add(othersWait));
    }

    TestReader(TestDataPlane node, int partition, long offset, int windowBytes) {
        this(node, Caller.cluster());
        open(partition, offset, windowBytes);
    }

    void open(int partition, long offset, int windowBytes) {
        int index = handles.size();
        ReadRequest request = new ReadRequest(offset, Append.ANY_EPOCH, Long.MAX_VALUE, windowBytes);
        handles.add(session.open(
                session.topic(TestDataPlane.NAME, TopicAccess.NO_ID), partition, request, new ReadHandle.Listener() {
                    @Override
                    public void onDelivery(Delivery delivery) {
                        if (delivery.sizeBytes() == 0) {
                            emptyDeliveries.incrementAndGet();
                            return;
                        }
                        items.add(new Item(index, delivery));
                        if (isClosed) {
                            close();
                        }
                    }

                    @Override
                    public void onEnd(Error error) {}
                }));
    }

    int emptyDeliveries() {
        return emptyDeliveries.get();
    }

    int readyDeliveries() {
        return items.size();
    }

    /** Sends the next delivery to a client that takes it. */
    byte[] take() {
        Item item = next();
        byte[] bytes = ByteBufUtil.getBytes(item.delivery().batches());
        session.flushed(send(item));
        return bytes;
    }

    /** The same, and returns the index of its handle. */
    int takeFrom() {
        Item item = next();
        session.flushed(send(item));
        return item.handle();
    }

    /** Sends the next delivery to a client that does not take it, and returns its charge. */
    int sendUnread() {
        return send(next());
    }

    private int send(Item item) {
        int memoryBytes = item.delivery().memoryBytes();
        handles.get(item.handle()).sent(item.delivery());
        item.delivery().batches().release();
        return memoryBytes;
    }

    private Item next() {
        try {
            return Objects.requireNonNull(items.poll(20, TimeUnit.SECONDS), "no delivery");
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        isClosed = true;
        session.close();
        for (Item item = items.poll(); item != null; item = items.poll()) {
            item.delivery().batches().release();
        }
    }
}

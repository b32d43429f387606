// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufUtil;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.Error;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueueCore.Departure;
import io.varve.queue.core.Receipt;
import io.varve.record.BatchReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** A worker of one partition. It copies and releases what it receives, and waits for results. */
final class TestWorker implements QueueSession.Listener, AutoCloseable {
    private static final int WAIT_SECONDS = 20;

    /**
     * @param offsets the acquired records
     * @param sent the records in the batches
     */
    record Taken(List<Long> offsets, List<Long> sent, int deliveryCount, Receipt receipt, int sizeBytes) {}

    final QueueSession session;
    final BlockingQueue<Taken> streamed = new LinkedBlockingQueue<>();
    final BlockingQueue<Error> detached = new LinkedBlockingQueue<>();
    final BlockingQueue<Error> stalls = new LinkedBlockingQueue<>();
    private final UUID topicId;

    TestWorker(QueueOperations queues, Caller caller, String queue, UUID topicId) {
        this.session = queues.session(caller, queue, this);
        this.topicId = topicId;
    }

    TestWorker attach() {
        session.attach(topicId, 0);
        return this;
    }

    static <T> T next(BlockingQueue<T> events) throws InterruptedException {
        T event = events.poll(WAIT_SECONDS, TimeUnit.SECONDS);
        assertThat(event).isNotNull();
        return event;
    }

    /** Waits for one grant. */
    Taken fetch(int maxRecords) {
        List<Taken> taken = fetch(maxRecords, Duration.ofSeconds(WAIT_SECONDS));
        assertThat(taken).hasSize(1);
        return taken.get(0);
    }

    List<Taken> fetch(int maxRecords, Duration wait) {
        List<Taken> taken = session.fetch(maxRecords, 1 << 20, wait, false, 0).join().stream()
                .map(TestWorker::take)
                .toList();
        taken.forEach(one -> session.flushed(one.sizeBytes()));
        return taken;
    }

    /** Accepts records until it has this many, and returns their offsets. */
    List<Long> drain(int records) {
        List<Long> offsets = new ArrayList<>();
        while (offsets.size() < records) {
            Taken taken = fetch(records - offsets.size());
            assertThat(taken.sent()).containsAll(taken.offsets());
            assertThat(acknowledge(taken, Ack.Action.ACCEPT)).isEmpty();
            offsets.addAll(taken.offsets());
        }
        return offsets;
    }

    Map<Integer, Error> acknowledge(Taken taken, Ack.Action action) {
        List<Ack> acks = taken.offsets().stream()
                .map(offset -> Ack.of(offset, offset, action, taken.receipt()))
                .toList();
        return session.acknowledge(topicId, 0, acks, false, true).join();
    }

    private static Taken take(AcquiredRecords records) {
        byte[] bytes = ByteBufUtil.getBytes(records.batches());
        records.batches().release();
        List<Long> sent = new ArrayList<>();
        BatchReader.of(ByteBuffer.wrap(bytes), 8 << 20).forEachRemaining(record -> sent.add(record.offset()));
        List<Long> offsets = records.ranges().stream()
                .flatMap(range -> LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
                        .boxed())
                .toList();
        return new Taken(offsets, sent, records.ranges().get(0).deliveryCount(), records.receipt(), bytes.length);
    }

    @Override
    public void onRecords(AcquiredRecords records) {
        streamed.add(take(records));
    }

    @Override
    public void onDetached(UUID topic, int partition, Error why) {
        detached.add(why);
    }

    @Override
    public void onStall(Error why, boolean othersWait) {
        stalls.add(why);
    }

    @Override
    public void close() {
        session.close(Departure.RETURNED);
    }
}

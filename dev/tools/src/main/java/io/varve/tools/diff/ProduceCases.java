// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Batches that are taken, and those that are not. */
final class ProduceCases extends Cases {
    private static final int ATTRIBUTES = 19; // with half of the checksum before them
    private static final int LAST_DELTA = 23;
    private static final int COUNT = 57;
    private static final long HOUR = 3_600_000;

    ProduceCases(Wire wire) {
        super(wire);
    }

    @Override
    void run() throws Exception {
        String topic = topic("produce");
        Uuid id = wire.id(topic);
        for (int acks : new int[] {1, -1, 2, -2}) {
            say("produce acks " + acks, () -> wire.askLeader(topic, 11, produce(topic, Uuid.ZERO_UUID, 0, acks, batch("a"))));
        }
        for (int version = 3; version <= 13; version++) {
            int as = version;
            say("produce version " + as, () -> wire.askLeader(topic, as, produce(topic, id, 0, 1, batch("a"))));
        }
        say("produce to unknown topic", () -> wire.ask(11, produce(RUN + "none", Uuid.ZERO_UUID, 0, 1, batch("a"))));
        say("produce to unknown partition", () ->
                wire.askLeader(topic, 11, produce(topic, Uuid.ZERO_UUID, 9, 1, batch("a"))));
        say("produce to negative partition", () ->
                wire.askLeader(topic, 11, produce(topic, Uuid.ZERO_UUID, -1, 1, batch("a"))));
        say("produce to unknown id", () -> wire.ask(13, produce("", NO_ID, 0, 1, batch("a"))));
        say("produce to no id", () -> wire.ask(13, produce("", Uuid.ZERO_UUID, 0, 1, batch("a"))));
        say("produce to bad name", () -> wire.ask(11, produce("a b", Uuid.ZERO_UUID, 0, 1, batch("a"))));
        say("produce to internal topic", () -> {
            wire.coordinator(RUN + "any");
            return wire.askLeader("__consumer_offsets", 11, produce("__consumer_offsets", Uuid.ZERO_UUID, 0, 1, batch("a")));
        });
        say("produce acks 0 to unknown topic", () -> {
            String node = wire.leader(topic);
            wire.send(node, 11, produce(RUN + "none", Uuid.ZERO_UUID, 0, 0, batch("a")));
            return wire.ask(node, 7, offset(topic, 0, -1, -1));
        });
        say("produce nothing at all", () -> wire.ask(11, new ProduceRequestData().setAcks((short) 1)));
        batches(topic);
        times();
        sequences();
        limits();
    }

    private void batches(String topic) throws Exception {
        say("batch null", () -> produce(topic, null));
        say("batch empty", () -> produce(topic, MemoryRecords.EMPTY));
        say("batch damaged", () -> produce(topic, changed(batch("abcdefgh"), 70, 0, false)));
        say("batch says too many records", () -> produce(topic, changed(batch("a", "b"), COUNT, 3, true)));
        say("batch says too few records", () -> produce(topic, changed(batch("a", "b"), COUNT, 1, true)));
        say("batch says no records", () -> produce(topic, changed(batch("a", "b"), COUNT, 0, true)));
        say("batch says negative records", () -> produce(topic, changed(batch("a", "b"), COUNT, -1, true)));
        say("batch ends too late", () -> produce(topic, changed(batch("a", "b"), LAST_DELTA, 7, true)));
        say("batch ends before it begins", () -> produce(topic, changed(batch("a", "b"), LAST_DELTA, -1, true)));
        say("batch longer than its bytes", () -> produce(topic, changed(batch("a", "b"), 8, 5000, false)));
        say("batch shorter than a header", () -> produce(topic, changed(batch("a", "b"), 8, 5, false)));
        say("batch of old formats", () -> produce(
                topic, MemoryRecords.withRecords(RecordBatch.MAGIC_VALUE_V1, Compression.NONE, records(NOW, "a")))
                + produce(
                        topic,
                        MemoryRecords.withRecords(RecordBatch.MAGIC_VALUE_V0, Compression.NONE, records(-1, "a"))));
        say("two batches", () -> {
            MemoryRecords one = batch("a");
            ByteBuffer both = ByteBuffer.allocate(2 * one.sizeInBytes())
                    .put(one.buffer())
                    .put(one.buffer())
                    .flip();
            return produce(topic, MemoryRecords.readableRecords(both));
        });
        say("batch of a transaction that never began", () -> produce(
                topic, MemoryRecords.withTransactionalRecords(Compression.NONE, 5, (short) 0, 0, records(NOW, "a"))));
        say("batch for control", () -> produce(topic, changed(batch("a"), ATTRIBUTES, 0x20, true)));
        say("batch of unknown codec", () -> produce(topic, changed(batch("a"), ATTRIBUTES, 7, true)));
        for (CompressionType codec : CompressionType.values()) {
            say("batch by " + codec.name, () -> produce(
                    topic, MemoryRecords.withRecords(Compression.of(codec).build(), records(NOW, "a", "b", "c"))));
        }
        String compacted = topic("compacted", "cleanup.policy=compact");
        say("compacted with empty key", () -> produce(
                compacted, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(NOW, new byte[0], null))));
        say("compacted without key", () -> produce(compacted, batch("a")));
        say("compacted with some keys", () -> produce(compacted, MemoryRecords.withRecords(
                Compression.NONE, new SimpleRecord(NOW, bytes("k"), bytes("v")), new SimpleRecord(NOW, null, bytes("v")))));
        say("produce with transactional id", () -> wire.askLeader(
                topic, 11, produce(topic, Uuid.ZERO_UUID, 0, -1, batch("a")).setTransactionalId("t")));
        String odd = topic("odd");
        say("batch with rubbish inside", () -> produce(odd, changed(batch("abcdefgh"), 61, -1, true)));
        say("batch begins at 5", () -> produce(
                odd, MemoryRecords.withRecords(5L, Compression.NONE, records(NOW, "a", "b"))));
        say("batch damaged inside gzip", () -> {
            MemoryRecords good = MemoryRecords.withRecords(Compression.gzip().build(), records(NOW, "a".repeat(100)));
            return produce(odd, changed(good, 61, 0, true));
        });
    }

    private void times() throws Exception {
        String plain = topic("times");
        String appended = topic("times-appended", "message.timestamp.type=LogAppendTime");
        String bounded = topic(
                "times-bounded", "message.timestamp.before.max.ms=60000", "message.timestamp.after.max.ms=60000");
        for (long hours : new long[] {-24 * 365, -2, 0, 2, 24 * 365}) {
            MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, records(NOW + hours * HOUR, "a"));
            say("time " + hours + " h by default", () -> produce(plain, batch));
            say("time " + hours + " h within a minute", () -> produce(bounded, batch));
            say("time " + hours + " h where appended counts", () -> produce(appended, batch));
        }
        say("time -1", () -> produce(plain, MemoryRecords.withRecords(Compression.NONE, records(-1, "a"))));
        say("time of one of three out of bounds", () -> produce(bounded, MemoryRecords.withRecords(
                Compression.NONE,
                new SimpleRecord(NOW, bytes("a")),
                new SimpleRecord(NOW - HOUR, bytes("b")),
                new SimpleRecord(NOW, bytes("c")))));
    }

    private static InitProducerIdRequestData anonymous() {
        return new InitProducerIdRequestData().setTransactionalId(null).setTransactionTimeoutMs(1000);
    }

    private long producer() throws Exception {
        InitProducerIdRequestData request = anonymous();
        String node = wire.leader(RUN + "produce");
        var answer = (InitProducerIdResponseData) wire.data(node, 4, request);
        for (int i = 0; i < 200 && answer.errorCode() != 0; i++) {
            answer = (InitProducerIdResponseData) wire.data(node, 4, request);
        }
        return answer.producerId();
    }

    private void sequences() throws Exception {
        String topic = topic("sequences");
        long id = producer();
        say("sequence begins", () -> produce(topic, idempotent(id, 0, 0, "a", "b")));
        say("sequence again", () -> produce(topic, idempotent(id, 0, 0, "a", "b")));
        say("sequence again, in part", () -> produce(topic, idempotent(id, 0, 0, "a")));
        say("sequence goes on", () -> produce(topic, idempotent(id, 0, 2, "c")));
        say("sequence has a gap", () -> produce(topic, idempotent(id, 0, 4, "e")));
        say("sequence overlaps", () -> produce(topic, idempotent(id, 0, 1, "b", "c", "d")));
        say("sequence long ago", () -> {
            for (int i = 3; i < 10; i++) {
                produce(topic, idempotent(id, 0, i, "x"));
            }
            return produce(topic, idempotent(id, 0, 0, "a", "b"));
        });
        say("sequence in a new epoch, not from 0", () -> produce(topic, idempotent(id, 1, 10, "k")));
        say("sequence in a new epoch", () -> produce(topic, idempotent(id, 1, 0, "k")));
        say("sequence in an old epoch", () -> produce(topic, idempotent(id, 0, 10, "k")));
        say("sequence of id nobody gave", () -> produce(topic, idempotent(1L << 40, 0, 0, "a")));
        String ends = topic("sequence-ends");
        long last = producer();
        produce(ends, idempotent(last, 3, 0, "a", "b"));
        produce(ends, idempotent(last, 3, 2, "c"));
        say("sequence from -1", () -> produce(topic, changed(idempotent(producer(), 0, 0, "a"), 53, -1, true)));
        long other = producer();
        say("sequence of unknown producer, from 5", () -> produce(topic, idempotent(other, 0, 5, "a")));
        say("sequence of unknown producer, goes on", () -> produce(topic, idempotent(other, 0, 6, "a")));
        String acks = topic("sequence-acks");
        say("sequence without waiting for all replicas", () ->
                wire.askLeader(acks, 11, produce(acks, Uuid.ZERO_UUID, 0, 1, idempotent(producer(), 0, 0, "a"))));
        say("producer id for transactional id ''", () -> wire.ask(4, anonymous().setTransactionalId("")));
        say("producer id with an epoch alone", () ->
                wire.ask(4, anonymous().setProducerEpoch((short) 3)));
        say("producer id anew", () -> wire.ask(
                4, anonymous().setProducerId(id).setProducerEpoch((short) 0))
                .replaceAll("producerId=\\d+", "producerId=I"));
    }

    private void limits() throws Exception {
        String small = topic("small", "max.message.bytes=200");
        String segments = topic("small-segments", "segment.bytes=1048576", "max.message.bytes=5000000");
        say("batch of just the limit", () -> produce(small, batch("a".repeat(200 - batch("a".repeat(100)).sizeInBytes() + 100))));
        say("batch above the limit", () -> produce(small, batch("a".repeat(201 - batch("a".repeat(100)).sizeInBytes() + 100))));
        say("batch above the limit until compressed", () -> produce(
                small, MemoryRecords.withRecords(Compression.gzip().build(), records(NOW, "a".repeat(1000)))));
        say("batch above the default limit", () -> produce(RUN + "produce", batch("a".repeat(1_048_588))));
        say("batch larger than a segment", () -> produce(segments, batch("a".repeat(2_000_000))));
    }
}

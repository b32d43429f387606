// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * What a leader needs to know about a batch for a topic with {@code key.conditions}. <i>Immutable.</i>
 *
 * @param hashes the murmur2 hash of each record's key
 * @param conditions in the order of their records
 */
@SuppressWarnings("ArrayRecordComponent")
public record BatchKeys(int[] hashes, List<Condition> conditions) {
    static final byte[] HEADER = KeyCondition.HEADER.getBytes(StandardCharsets.UTF_8);

    /** The {@link KeyCondition} of the record with this index. */
    public record Condition(int index, long offset, int leaderEpoch) {}

    /** The partition that a batch is sent to. */
    public record Target(String topic, String topicId, int partition, int partitionCount) {}

    /**
     * Reads an uncompressed batch at index 0 that has passed {@link RecordCheck}.
     *
     * @throws IllegalArgumentException if a record lacks a key, belongs to another partition (T32), or has an invalid condition
     */
    public static BatchKeys of(ByteBuffer batch, Target target) {
        KeyCursor records = KeyCursor.of(batch, 0, BatchCheck.READABLE_BYTES);
        int[] hashes = new int[records.recordCount()];
        List<Condition> conditions = new ArrayList<>();
        byte[] key = {};
        for (int i = 0; records.next(); i++) {
            if (records.keyLength() == KeyCursor.NO_KEY) {
                throw refused(records, i, hashes, "but a topic with key.conditions needs one; give every record a key");
            }
            key = key.length < records.keyLength() ? new byte[2 * records.keyLength()] : key;
            records.memory().get(records.keyAt(), key, 0, records.keyLength());
            hashes[i] = Murmur2.hash(key, records.keyLength());
            int own = Murmur2.toPositive(hashes[i]) % target.partitionCount();
            if (own != target.partition()) {
                throw refused(
                        records,
                        i,
                        hashes,
                        "belongs to partition " + own + " in a topic with key.conditions; let the producer choose the"
                                + " partition, and with librdkafka set partitioner=murmur2_random");
            }
            if (!records.findHeader(HEADER)) {
                continue;
            }
            KeyCondition condition;
            try {
                byte[] text = bytes(records, records.headerValueAt(), records.headerValueLength());
                condition = KeyCondition.parse(new String(text, StandardCharsets.UTF_8));
            } catch (IllegalArgumentException e) {
                throw refused(
                        records, i, hashes, "has a malformed header " + KeyCondition.HEADER + ": " + e.getMessage());
            }
            if (!condition.topic().equals(target.topic())) {
                continue; // T39: stream processors copy headers from their input.
            }
            if (!condition.topicId().equals(target.topicId())) { // T38
                throw refused(
                        records,
                        i,
                        hashes,
                        "has a position in the topic with the id " + condition.topicId() + ", but this one has "
                                + target.topicId() + "; the topic was recreated, so read it from its beginning");
            }
            if (condition.partition() != own) {
                throw refused(
                        records,
                        i,
                        hashes,
                        "has a position in partition " + condition.partition()
                                + "; use the position in its own partition " + own);
            }
            conditions.add(new Condition(i, condition.offset(), condition.leaderEpoch()));
        }
        return new BatchKeys(hashes, conditions);
    }

    private static IllegalArgumentException refused(KeyCursor records, int index, int[] hashes, String problem) {
        byte[] key =
                records.keyLength() == KeyCursor.NO_KEY ? null : bytes(records, records.keyAt(), records.keyLength());
        return new IllegalArgumentException(RecordLabel.of(index, hashes.length, key) + ", " + problem);
    }

    private static byte[] bytes(KeyCursor records, int at, int length) {
        byte[] bytes = new byte[length];
        records.memory().get(at, bytes);
        return bytes;
    }
}

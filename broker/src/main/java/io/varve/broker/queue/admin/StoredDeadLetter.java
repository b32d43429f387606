// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.queue.dead.DeadLetterHeaders;
import io.varve.proto.Uuids;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.StoredRecord;
import io.varve.queue.core.QueuePartition;
import java.util.List;
import java.util.Optional;

/**
 * A record of a dead-letter topic, and where its original is (Q11). <i>Immutable.</i>
 *
 * @param original the queue and the partition of the original
 */
record StoredDeadLetter(StoredRecord record, QueuePartition original, long originalOffset) {
    private static final List<String> HEADER_PREFIXES = List.of("varve.dlq.", "__dlq.errors.");

    /** Returns empty unless a queue has written the record. */
    static Optional<StoredDeadLetter> parse(StoredRecord record) {
        try {
            var original = new QueuePartition(
                    header(record, DeadLetterHeaders.GROUP),
                    Uuids.fromText(header(record, DeadLetterHeaders.TOPIC_ID)),
                    Integer.parseInt(header(record, DeadLetterHeaders.PARTITION)));
            long offset = Long.parseLong(header(record, DeadLetterHeaders.OFFSET));
            return offset < 0 ? Optional.empty() : Optional.of(new StoredDeadLetter(record, original, offset));
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }

    /** Whether the record has the key, value and headers of the original. */
    boolean hasCopy() {
        return header(record, DeadLetterHeaders.OMITTED).isEmpty();
    }

    String originalTopic() {
        return header(record, DeadLetterHeaders.TOPIC);
    }

    /** Returns whether a record can be the original. A dead letter without a copy only shows that its original is not younger. */
    boolean describes(StoredRecord other) {
        if (other.getOffset() != originalOffset) {
            return false;
        }
        return hasCopy()
                ? header(record, DeadLetterHeaders.TIMESTAMP).equals(Long.toString(other.getTimestampMs()))
                        && other.getValue().equals(record.getValue())
                        && (!other.hasKey() || other.getKey().equals(record.getKey()))
                : other.getTimestampMs() <= record.getTimestampMs();
    }

    /** Returns the original's key, value and headers. */
    NewRecord copy() {
        NewRecord.Builder copy = NewRecord.newBuilder();
        if (record.hasKey()) {
            copy.setKeyBytes(record.getKey());
        }
        if (record.hasValue()) {
            copy.setValueBytes(record.getValue());
        }
        record.getHeadersList().stream()
                .filter(header -> HEADER_PREFIXES.stream().noneMatch(header.getKey()::startsWith))
                .forEach(copy::addHeaders);
        return copy.build();
    }

    /** Returns the last value, because the original's own headers come first; empty if there is none. */
    private static String header(StoredRecord record, String name) {
        for (int i = record.getHeadersCount() - 1; i >= 0; i--) {
            if (record.getHeaders(i).getKey().equals(name)) {
                return record.getHeaders(i).getValue().toStringUtf8();
            }
        }
        return "";
    }
}

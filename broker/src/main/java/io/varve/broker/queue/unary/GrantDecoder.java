// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import io.varve.broker.data.BatchCursor;
import io.varve.broker.data.StoredRecords;
import io.varve.broker.queue.AcquiredRecords;
import io.varve.proto.internal.v1.ForwardReceiveResponse;
import io.varve.proto.v1.ReceivedRecord;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.record.BatchCheck;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Decodes the acquired records of one fetch into one response. <i>Confined to one thread.</i> */
final class GrantDecoder {
    /** Below the 4 MiB that gRPC clients accept in one message by default. */
    static final int RESPONSE_BYTES_MAX = 3 << 20;

    private final String queue;
    private final ForwardReceiveResponse.Builder response = ForwardReceiveResponse.newBuilder();
    private long sizeBytes;
    private boolean isFull;

    GrantDecoder(String queue) {
        this.queue = queue;
    }

    /** Adds the records that fit, and returns the acknowledgements that dispose of the others. */
    List<Ack> add(AcquiredRecords acquired) {
        TreeMap<Long, Integer> deliveryCounts = new TreeMap<>(); // of the records that are still to be added
        for (Grant.Range range : acquired.ranges()) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                deliveryCounts.put(offset, range.deliveryCount());
            }
        }
        List<Ack> others = new ArrayList<>();
        for (var cursor = new BatchCursor(acquired.batches(), List.of()); !isFull && cursor.next(); ) {
            SortedMap<Long, Integer> wanted = deliveryCounts.headMap(cursor.endOffset());
            try {
                decode(acquired, cursor.batch(), wanted);
            } catch (InvalidBatchException e) { // Q10
                String reason = "the record's batch cannot be read: " + e.getMessage();
                for (long offset : wanted.keySet()) {
                    others.add(
                            new Ack(offset, offset, Ack.Action.REJECT, acquired.receipt(), Ack.DEFAULT_MILLIS, reason));
                }
                wanted.clear();
            }
        }
        for (long offset : deliveryCounts.keySet()) {
            others.add(Ack.of(offset, offset, Ack.Action.RETURN, acquired.receipt()));
        }
        return others;
    }

    ForwardReceiveResponse response() {
        return response.build();
    }

    /** Removes the records that it adds from {@code wanted}. */
    private void decode(AcquiredRecords acquired, ByteBuffer batch, SortedMap<Long, Integer> wanted) {
        if (wanted.isEmpty()) {
            return;
        }
        BatchReader records = BatchReader.inParts(batch, StoredRecords.DECOMPRESSED_MAX, wanted.firstKey());
        while (!wanted.isEmpty() && records.hasNext()) {
            LogRecord record = records.next();
            Integer deliveryCount = wanted.get(record.offset());
            if (deliveryCount == null) {
                continue;
            }
            var receipt =
                    new TextReceipt(acquired.topicId(), acquired.partition(), record.offset(), acquired.receipt());
            ReceivedRecord received = ReceivedRecord.newBuilder()
                    .setRecord(StoredRecords.of(record, batch, 0))
                    .setPartition(acquired.partition())
                    .setDeliveryCount(deliveryCount)
                    .setReceipt(receipt.text(queue))
                    .setLockMs(acquired.lockMillis())
                    .build();
            sizeBytes += received.getSerializedSize();
            isFull = sizeBytes > RESPONSE_BYTES_MAX && response.getRecordsCount() > 0;
            if (isFull) {
                return;
            }
            response.addRecords(received);
            wanted.remove(record.offset());
        }
        if (!wanted.isEmpty()) { // Returning the record would deliver it again without an end.
            throw new InvalidBatchException(
                    BatchCheck.Kind.BAD_RECORD, "it has no record at offset " + wanted.firstKey());
        }
    }
}
